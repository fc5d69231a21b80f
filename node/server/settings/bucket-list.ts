/** Parses the list of buckets to create at the start: `photos,site:download`. */

import { bucketNameRule } from "../../../client/base/bucket-names.ts";
import { parsePublicName } from "../../catalog/tables/publications.ts";
import { refusal } from "../refusal.ts";
import { unquote } from "./addresses.ts";
import type { Variables } from "./variables.ts";

export interface WantedBucket {
  readonly name: string;
  /** Whether everyone may list and read it. Undefined if the list does not say. */
  readonly isPublic: boolean | undefined;
}

/** @throws {DepositoError} `config-invalid` */
export function readBucketList(variables: Variables): readonly WantedBucket[] {
  const buckets = new Map<string, WantedBucket>();
  for (const source of ["DEPOSITO_BUCKETS", "MINIO_DEFAULT_BUCKETS"])
    for (const entry of unquote(variables[source] ?? "").match(/[^\s,;]+/g) ?? []) {
      const { name, isPublic } = parseEntry(entry, source);
      const earlier = buckets.get(name)?.isPublic;
      if (earlier !== undefined && isPublic === !earlier)
        throw refusal(`${source} lists ${name} as both private and public: keep one`);
      buckets.set(name, { name, isPublic: isPublic ?? earlier });
    }
  return [...buckets.values()];
}

function parseEntry(entry: string, source: string): WantedBucket {
  const [name = "", ...rest] = entry.split(":");
  const policy = rest.join(":");
  if (parsePublicName(name) === undefined)
    throw refusal(`${source} lists ${entry}, which is not a bucket name: use ${bucketNameRule}`);
  if (policy === "") return { name, isPublic: undefined };
  if (policy === "none" || policy === "private") return { name, isPublic: false };
  if (policy === "download") return { name, isPublic: true };
  if (policy === "public" || policy === "upload")
    throw refusal(
      `${source} lists ${entry}, which lets everyone write without a key, and that is not supported: ` +
        `write ${name}:download to let everyone read, and upload with a key or a presigned link`,
    );
  throw refusal(`${source} lists ${entry}, whose policy is unknown: write ${name} or ${name}:download`);
}
