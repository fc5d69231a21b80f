/** `mc ls`. */

import { s3Codecs } from "../../node/server/server.ts";
import { isStdoutClosed } from "../output/closed-pipes.ts";
import { type Target, targetOf } from "./aliases.ts";
import type { Call, McCommands } from "./command.ts";
import { readXml } from "./requests.ts";

interface Entry {
  readonly key: string;
  readonly lastModified: string;
  readonly size?: number;
  readonly etag?: string;
  readonly storageClass?: string;
}

export const lsCommands: McCommands = {
  ls: {
    usage: "ALIAS[/BUCKET[/PREFIX]]...",
    flags: { recursive: { type: "boolean", short: "r" } },
    async run(call) {
      for (const operand of call.operands) await list(call, operand).catch(call.fail);
    },
  },
};

async function list(call: Call, operand: string): Promise<void> {
  const target = targetOf(call, operand);
  const { alias, bucket, key } = target;
  if (bucket === "") return await listBuckets(call, target);
  // A name without a final slash means the folder if there is one, and otherwise is a prefix.
  const asFolder = { ...target, key: `${key}/` };
  const isFolder = /[^/]$/.test(key) && (await objectsOf(call, asFolder).next()).done !== true;
  const listed = isFolder ? asFolder : target;
  const folder = listed.key.slice(0, listed.key.lastIndexOf("/") + 1);
  for await (const entry of objectsOf(call, listed))
    printEntry(call, `${alias.url}/${bucket}/${folder}`, { ...entry, key: entry.key.slice(folder.length) || "/" });
}

async function listBuckets(call: Call, target: Target): Promise<void> {
  const url = `${target.alias.url}/`;
  for await (const { bucket, lastModified } of bucketsOf(call, target))
    if (call.isSet("recursive"))
      for await (const entry of objectsOf(call, { ...target, bucket }))
        printEntry(call, url, { ...entry, key: `${bucket}/${entry.key}` });
    else printEntry(call, url, { key: `${bucket}/`, lastModified });
}

/** Yields the buckets whose names start with the target's bucket. */
export async function* bucketsOf(
  call: Call,
  { alias, bucket: prefix }: Target,
): AsyncGenerator<{ readonly bucket: string; readonly lastModified: string }> {
  const { childrenOf, textOf } = await s3Codecs();
  const query = { "max-buckets": "1000", prefix };
  for await (const page of pagesOf(call, { alias, bucket: "", key: "" }, query, "ContinuationToken"))
    for (const element of childrenOf(page, "Buckets").flatMap(({ children }) => children))
      yield { bucket: textOf(element, "Name") ?? "", lastModified: textOf(element, "CreationDate") ?? "" };
}

async function* pagesOf(call: Call, target: Target, query: Readonly<Record<string, string>>, tokenName: string) {
  const { textOf } = await s3Codecs();
  let token: string | undefined;
  do {
    const page = await readXml(call, target, { ...query, ...(token && { "continuation-token": token }) });
    yield page;
    token = textOf(page, tokenName);
  } while (token);
}

async function* objectsOf(call: Call, target: Target): AsyncGenerator<Entry> {
  const { childrenOf, textOf } = await s3Codecs();
  const delimiter = call.isSet("recursive") ? "" : "/";
  const query = { "list-type": "2", "encoding-type": "url", prefix: target.key, delimiter };
  const decode = (name = "") => decodeURIComponent(name.replaceAll("+", " "));
  for await (const page of pagesOf(call, { ...target, key: "" }, query, "NextContinuationToken")) {
    if (isStdoutClosed()) return;
    for (const object of childrenOf(page, "Contents"))
      yield {
        key: decode(textOf(object, "Key")),
        lastModified: textOf(object, "LastModified") ?? "",
        size: Number(textOf(object, "Size")),
        etag: textOf(object, "ETag")?.replaceAll('"', "") ?? "",
        storageClass: textOf(object, "StorageClass") ?? "",
      };
    // A folder has no time, so MinIO's client shows the present.
    for (const folder of childrenOf(page, "CommonPrefixes"))
      yield { key: decode(textOf(folder, "Prefix")), lastModified: new Date().toISOString() };
  }
}

function printEntry(call: Call, url: string, { key, lastModified, size = 0, etag = "", storageClass }: Entry): void {
  const time = `[${lastModified.slice(0, 19).replace("T", " ")} UTC]`;
  const line = [time + sizeOf(size).padStart(7), storageClass, key].filter(Boolean).join(" ");
  const type = key.endsWith("/") ? "folder" : "file";
  call.print(line, { type, lastModified, size, key, etag, url, versionOrdinal: 1, storageClass });
}

/** One word, because scripts count the columns. */
function sizeOf(bytes: number): string {
  if (bytes < 10) return `${bytes}B`;
  const power = Math.floor(Math.log2(bytes) / 10);
  const value = Math.round((10 * bytes) / 1024 ** power) / 10;
  return `${value.toFixed(value < 10 ? 1 : 0)}${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}
