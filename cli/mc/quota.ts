/** `mc quota`, and the older `mc admin bucket quota`. */

import { z } from "zod";
import { sizeText } from "../../client/display/sizes.ts";
import { parseSize, sizeAdvice } from "../../client/display/typed-size.ts";
import { callAdmin, readAdmin } from "./admin-call.ts";
import { bucketOf } from "./aliases.ts";
import { type Call, type McCommands, McError } from "./command.ts";

const usage = "ALIAS/BUCKET";
const storedQuota = z.object({ quota: z.number(), quotatype: z.string().optional() });

export const quotaCommands: McCommands = {
  "quota set": { usage, flags: { size: { type: "string" } }, run: (call) => set(call, "size") },
  "quota info": { usage, run: show },
  "quota clear": { usage, run: clear },
  "admin bucket quota": {
    usage,
    flags: { hard: { type: "string" }, clear: { type: "boolean" } },
    run(call) {
      if (call.isSet("hard") && call.isSet("clear")) throw new McError("give either --hard or --clear");
      if (call.isSet("hard")) return set(call, "hard");
      return call.isSet("clear") ? clear(call) : show(call);
    },
  },
};

async function set(call: Call, flag: string): Promise<void> {
  const typed = call.valueOf(flag) ?? "";
  const quota = parseQuota(typed);
  if (quota === undefined) throw new McError(`--${flag} needs a size, such as ${sizeAdvice(typed, "500MB or 2GiB")}`);
  const bucket = await put(call, { quota, quotatype: "hard" });
  call.print(`Successfully set bucket quota of ${sizeText(quota, "en")} on \`${bucket}\``, {
    bucket,
    quota,
    type: "hard",
  });
}

async function clear(call: Call): Promise<void> {
  const bucket = await put(call, { quota: 0 });
  call.print(`Successfully cleared bucket quota configured on \`${bucket}\``, { bucket });
}

async function show(call: Call): Promise<void> {
  const { bucket } = bucketOf(call);
  const request = { query: { bucket } };
  const { quota, quotatype: type } = await readAdmin(onAlias(call), "get-bucket-quota", request, storedQuota);
  call.print(`Bucket \`${bucket}\` has ${type ?? ""} quota of ${sizeText(quota, "en")}`, {
    bucket,
    quota: quota || undefined,
    type,
  });
}

async function put(call: Call, document: object): Promise<string> {
  const { bucket } = bucketOf(call);
  const body = Buffer.from(JSON.stringify(document));
  await callAdmin(onAlias(call), "set-bucket-quota", { method: "PUT", query: { bucket }, body });
  return bucket;
}

/** An admin call goes to the server, and names the bucket in its query. */
function onAlias(call: Call): Call {
  return { ...call, operands: (call.operands[0] ?? "").split("/", 1) };
}

/** Unlike in deposito's own commands, `G` and `GB` are powers of 1000 here. Only `Gi` and `GiB` are those of 1024. */
function parseQuota(text: string): number | undefined {
  const bytes = parseSize(text, { kilo: 1000, round: Math.floor });
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}
