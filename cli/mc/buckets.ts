/** `mc mb`, `mc stat` and `mc version`. */

import { s3Codecs } from "../../node/server/server.ts";
import { bucketOf, type Target } from "./aliases.ts";
import { type Call, ignoring, type McCommand, type McCommands, McError } from "./command.ts";
import { bucketsOf } from "./ls.ts";
import { callS3, readXml } from "./requests.ts";

export const bucketCommands: McCommands = {
  mb: {
    usage: "ALIAS/BUCKET...",
    flags: {
      "ignore-existing": { type: "boolean", short: "p" },
      "with-lock": { type: "boolean", short: "l" },
      "with-versioning": { type: "boolean" },
      region: { type: "string" },
    },
    async run(call) {
      for (const operand of call.operands)
        await make(call, operand).catch((error) => call.fail(error, `Unable to make bucket \`${operand}\`.`));
    },
  },
  // The Helm chart's hook reads from the exit code whether a bucket exists.
  stat: {
    usage: "ALIAS/BUCKET",
    async run(call) {
      const target = bucketOf(call);
      await callS3(call, target, { query: { location: "" } });
      call.print([`Name      : ${target.bucket}`, "Type      : folder"], { name: `${target.bucket}/` });
    },
  },
  "version enable": versionCommand("enable", "Enabled"),
  "version suspend": versionCommand("suspend", "Suspended"),
  "version info": versionCommand("info"),
};

/** `ALIAS/BUCKET/FOLDER` makes the folder's marker too. */
async function make(call: Call, operand: string): Promise<void> {
  const target = bucketOf(call, operand, { mayHaveKey: true });
  const bucket = { ...target, key: "" };
  const makeFolder = () => callS3(call, { ...target, key: target.key.replace(/\/?$/, "/") }, { method: "PUT" });
  if (target.key === "" && !call.isSet("ignore-existing")) await requireMissing(call, bucket);
  if (target.key === "" || call.isSet("with-lock")) await makeBucket(call, bucket);
  if (target.key !== "" && (await makeFolder().catch(ignoring("NoSuchBucket"))) === undefined) {
    await makeBucket(call, bucket);
    await makeFolder();
  }
  if (call.isSet("with-versioning")) await setVersioning(call, bucket, "Enabled");
  call.print(`Bucket created successfully \`${operand}\`.`, { bucket: operand, region: "" });
}

/**
 * Jobs rely on `mb X && ...` to set up only a new bucket, but deposito's CreateBucket succeeds for one that exists.
 * Only the list tells: to other requests, a bucket that a user's policy names seems to exist before it is made.
 */
async function requireMissing(call: Call, target: Target): Promise<void> {
  for await (const { bucket } of bucketsOf(call, target))
    if (bucket === target.bucket)
      throw new McError(
        "Your previous request to create the named bucket succeeded and you already own it.",
        "BucketAlreadyOwnedByYou",
      );
}

async function makeBucket(call: Call, target: Target): Promise<void> {
  const region = call.valueOf("region") || "us-east-1";
  const constraint = `<LocationConstraint>${(await s3Codecs()).escapeXml(region)}</LocationConstraint>`;
  const response = await callS3(call, target, {
    method: "PUT",
    headers: call.isSet("with-lock") ? { "x-amz-bucket-object-lock-enabled": "true" } : {},
    body: region === "us-east-1" ? "" : `<CreateBucketConfiguration>${constraint}</CreateBucketConfiguration>`,
  }).catch(ignoring(...(call.isSet("with-lock") || call.isSet("ignore-existing") ? ["BucketAlreadyOwnedByYou"] : [])));
  if (response !== undefined || !call.isSet("with-lock")) return;
  const unlocked = `${target.bucket} exists already, so --with-lock has not turned on Object Lock`;
  if (!call.isSet("ignore-existing")) throw new McError(unlocked);
  call.warn(unlocked);
}

function versionCommand(operation: string, wanted?: string): McCommand {
  return {
    usage: "ALIAS/BUCKET",
    async run(call) {
      const [url] = call.operands;
      const target = bucketOf(call);
      if (wanted !== undefined) await setVersioning(call, target, wanted);
      const { textOf } = await s3Codecs();
      const status = wanted ?? textOf(await readXml(call, target, { versioning: "" }), "Status") ?? "";
      const line = status === "" ? `${url} is un-versioned` : `${url} versioning is ${status.toLowerCase()}`;
      call.print(line, { Op: operation, url, versioning: { status, MFADelete: "" } });
    },
  };
}

async function setVersioning(call: Call, target: Target, status: string): Promise<void> {
  const body = `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`;
  await callS3(call, target, { method: "PUT", query: { versioning: "" }, body });
}
