/** The sequences of the model of files, with the ids that a server lists in place of those that the model learns. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { VersionPage } from "../../../client/wire/versions.ts";
import type { RecordPage } from "../../../client/wire.ts";
import { maxKeptNewest } from "../../../node/catalog/tables/filtered-rules.ts";
import { s3Listing, text } from "../../model/listings.ts";
import { http, type Known, type KnownUpload, requestFor, s3 } from "../../model/requests.ts";
import { type Credentials, type Request, restrictedKeys } from "../../model/server.ts";
import {
  bucketOf,
  buckets,
  isDavStep,
  type Name,
  operationsWithoutDav,
  type Step,
  sequence,
} from "../../model/steps.ts";
import { canAccess } from "../../model/store.ts";
import { succeeded } from "../answers.ts";
import type { Player, Reads, Sequence } from "./compare.ts";
import type { Side } from "./side.ts";

const length = 100;
const settings = [
  "versioning",
  "object-lock",
  "lifecycle",
  "policy",
  "encryption",
  "ownershipControls",
  "publicAccessBlock",
];

export async function fileSequence(seed: number): Promise<Sequence<Step>> {
  const samples = await fc.sample(fc.noBias(sequence(length, operationsWithoutDav)), { seed, numRuns: 1 });
  const steps = samples.flat().map(withoutExpiryByCount);
  const setUpCount = steps.findIndex((step) => "name" in step);
  // These two kinds of encryption hide a file's digests behind a random key.
  const digests = /sse-kms|sse-c/.test(JSON.stringify(steps)) && { opaque: /(?:etag|sha256|digest)$/i };
  return {
    title: `files, seed ${seed}`,
    buckets,
    steps,
    setUpCount,
    upgradeAfter: length / 2,
    start,
    readsAfter,
    ...digests,
  };
}

/** The leader expires, evicts and copies in its own time, so two servers would differ by chance. */
function startsBackgroundWork(step: Step, number: number): boolean {
  if (step.operation !== "rule") return step.operation === "quota";
  const { keepVersionsDays, replicas } = step.rules;
  return keepVersionsDays === 0 || (keepVersionsDays === null && number > 0) || Number(replicas) > 1;
}

/** A count of versions without days starts such work too, unless no file of a sequence can reach it. */
function withoutExpiryByCount(step: Step): Step {
  if (step.operation !== "lifecycle" || step.filtered === undefined) return step;
  const filtered = step.filtered.map((rule) =>
    rule.keeps !== undefined && rule.days === undefined ? { ...rule, keeps: maxKeptNewest } : rule,
  );
  return { ...step, filtered };
}

function callerOf(step: Step, by: NonNullable<Request["by"]>): string {
  if (by === "owner" || by === "operator" || by === "anonymous") return by;
  const paths = Object.entries(step).flatMap(([field, value]) =>
    field === "bucket" ? `${value}/` : ["name", "to", "folder", "from", "into"].includes(field) ? String(value) : [],
  );
  return `the key "${by}"${paths.every((path) => canAccess(by, path)) ? "" : " outside its folders"}`;
}

function readsAfter(step: Step): Reads {
  if ("name" in step) {
    const name = "to" in step ? step.to : step.name;
    return {
      "the file": http("GET", `files/${name}`),
      "the history": http("GET", `versions/${name}`),
      "the object": s3("GET", name),
      "the tags": s3("GET", `${name}?tagging`),
      "the ACL": s3("GET", `${name}?acl`),
      anonymously: { ...s3("GET", name), by: "anonymous" },
    };
  }
  return Object.fromEntries([
    ["buckets", http("GET", "buckets")],
    ...buckets.flatMap((bucket) =>
      settings.map((each) => [`${each} of ${bucket}`, s3("GET", `${bucket}?${each}`)] as const),
    ),
  ]);
}

async function start(side: Side): Promise<Player<Step>> {
  const keys = new Map<Request["by"], Credentials>([["owner", side.owner]]);
  for (const [actor, key] of restrictedKeys) {
    const response = await side.send(http("POST", "keys", key));
    assert.ok(succeeded(response), response.text);
    const { keyId, secret } = JSON.parse(response.text) as { keyId: string; secret: string };
    keys.set(actor, { clientId: keyId, secret });
  }
  const uploads = new Map<Name, KnownUpload>();
  const startMs = Date.now();
  /** When each change was done, the newest first. */
  const changedAt: number[] = [];

  return async (step, { number, nowMs }) => {
    if (step.operation === "wait" || isDavStep(step) || startsBackgroundWork(step, number)) return undefined;
    const read =
      step.operation === "lifecycleAgain" ? await side.send(s3("GET", `${step.bucket}?lifecycle`)) : undefined;
    if (read?.status === 404) return undefined;
    const known: Known = {
      ...(await entriesOf(side, "name" in step ? step.name : "upTo" in step ? step.upTo.name : undefined)),
      now: nowMs,
      upload: (name) => uploads.get(name),
      snapshot: (back) => ({ at: changedAt[back] ?? startMs }),
    };
    const request = { by: step.by ?? "owner", ...requestFor(step, known, side.owner.clientId, read?.text) };
    const response = await side.sendAs(request, keys.get(request.by));
    if (succeeded(response)) {
      changedAt.unshift(Date.now());
      if (step.operation === "createUpload")
        uploads.set(step.name, { id: String(text(response.text, "UploadId")), content: step });
      const upload = step.operation === "uploadPart" ? uploads.get(step.name) : undefined;
      if (upload !== undefined) upload.etag = String(response.headers["etag"]);
    }
    return { what: `${step.operation} by ${callerOf(step, request.by)}`, request, response };
  };
}

async function entriesOf(side: Side, name: Name | undefined): Promise<Pick<Known, "pick" | "current">> {
  if (name === undefined) return { pick: () => undefined, current: () => undefined };
  const history = await side.send(http("GET", `versions/${name}`));
  const { versions = [] } = JSON.parse(history.text) as Partial<VersionPage>;
  const listed = (await s3Listing(side, bucketOf(name))) ?? [];
  const entry = { kind: "version", s3: "id" } as const;
  const { records } = JSON.parse((await side.send(http("GET", "records"))).text) as RecordPage;
  const current = { ...entry, encryption: records.find((each) => each.name === name)?.encryption };
  const entries = {
    s3: listed.filter((each) => each.name === name).map(({ id }) => ({ ...entry, id })),
    http: versions.map(({ version }) => ({ ...entry, number: version })),
  };
  return { pick: (api, _, version) => entries[api][version % entries[api].length], current: () => current };
}
