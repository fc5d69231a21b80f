/** `PROPFIND`: the properties of a file or a folder, and the listing of a folder. */

import { DepositoError } from "../../../base/errors.ts";
import { Pacer } from "../../../base/flow/pacer.ts";
import { bucketOf } from "../../../catalog/folders/folder.ts";
import type { FileName } from "../../../catalog/model/names.ts";
import { asListed, type ListedFile } from "../../../catalog/tables/listed-file.ts";
import type { ListPage } from "../../../service/read/list-types.ts";
import { lackOf } from "../../../service/request/missing-right.ts";
import { listsWhole } from "../../../service/request/scan-scope.ts";
import { exchangeForLong, largeResponseBytes } from "../../admission/request-queue.ts";
import { listBucketPage } from "../../bucket-listing.ts";
import { send } from "../../response.ts";
import { sendCompressedChunks } from "../../transfer/long-json.ts";
import { setPartialHeader } from "../json/partial-mark.ts";
import { checkConditions, depthOf } from "./conditions.ts";
import { type Entry, Multistatus, type PropertyQuery } from "./multistatus.ts";
import { type DavCall, hrefOf, pathOf, requireExisting, resolve } from "./resources.ts";
import { childOf, childrenOf, ownHref, readXml, startOfDocument, xmlHeaders } from "./xml.ts";

const pageSize = 1000;
/**
 * A listing is sent in chunks of about this size. A page of ordinary names fits in one, and is then sent with its
 * length.
 */
const chunkBytes = 1 << 20;
/**
 * If the requested property names are together longer than this, even a listing of one page counts as a long transfer.
 */
const maxShortQueryLength = 2048;

export async function propfind(call: DavCall): Promise<void> {
  const { options, exchange, grant } = call;
  const { service } = options;
  const depth = depthOf(call, ["0", "1", "infinity"]);
  const query = await readQuery(call);
  const target = await resolve(call, pathOf(exchange));
  requireExisting(call, target);
  await checkConditions(call, target);
  const { name } = target;
  const isFolder = target.kind === "folder";
  if (isFolder && depth === "infinity") return refuseInfiniteDepth(call);
  const file = target.kind === "file" ? asListed(target.record) : undefined;
  const own: Entry = {
    href: Buffer.from(ownHref(exchange, isFolder)),
    ...(file === undefined
      ? folderFields(call, name)
      : { file, readable: grant.mayAlso("get", name) ? file : undefined }),
    locks: grant.covers(name) ? service.davLocks.over(grant, name) : [],
    space: isFolder && query.keys.some((key) => key.includes("quota")) ? service.spaceLeft(grant, name) : undefined,
  };
  if (isFolder && depth === "1") return await sendListing(call, query, name, own);
  const document = new Multistatus(query, { keys: service.clusterKeys, nowMs: service.davLocks.now() }, 1);
  document.add(own);
  send(exchange, { status: 207, headers: xmlHeaders, body: document.end() });
}

async function readQuery(call: DavCall): Promise<PropertyQuery> {
  const body = await readXml(call, "propfind");
  const onlyNames = childOf(body, "propname") !== undefined;
  const wantsAll = body === undefined || onlyNames || childOf(body, "allprop") !== undefined;
  const named = childOf(body, wantsAll ? "include" : "prop");
  if (!wantsAll && named === undefined)
    throw new DepositoError("invalid-body", "propfind must have one of prop, allprop and propname");
  return { keys: childrenOf(named).map(({ key }) => key), wantsAll, onlyNames };
}

/**
 * Refuses to list a whole tree. RFC 4918 §9.1 prescribes this document, by which programs know to list folder by
 * folder.
 */
function refuseInfiniteDepth({ exchange }: DavCall): void {
  exchange.response.locals.failure = { code: "forbidden", message: "PROPFIND needs Depth: 0 or Depth: 1" };
  const body = `${startOfDocument("error")}<D:propfind-finite-depth/></D:error>\n`;
  send(exchange, { status: 403, headers: xmlHeaders, body });
}

/**
 * Returns a folder's marker and fallback time. A folder has no time of its own, so it shows the time of its marker, or
 * else the creation time of its bucket or of the client.
 */
function folderFields({ options: { service }, grant }: DavCall, name: string): Pick<Entry, "readable" | "folderAt"> {
  const marker = name === "" ? undefined : service.findFile(grant, name as FileName);
  return {
    readable: marker && grant.mayAlso("get", name) ? asListed(marker) : undefined,
    folderAt: service.buckets.row(grant, bucketOf(name))?.createdAt ?? grant.client.createdAt,
  };
}

async function sendListing(call: DavCall, query: PropertyQuery, folder: string, own: Entry): Promise<void> {
  const { options, exchange, grant } = call;
  const { service } = options;
  const readPage = folder === "" && !listsWhole(grant, "") ? bucketReader(call) : folderReader(call, folder);
  await options.largeRequests.acquire(grant.share, exchange.response, largeResponseBytes);
  let first: ListPage | undefined = await readPage(undefined);
  const isLong = first.next !== undefined || query.keys.join("").length > maxShortQueryLength;
  const wait = isLong ? exchangeForLong(exchange.response) : undefined;
  // A waiting request has no memory reserved, so drop the first page and read it again after the wait.
  if (wait !== undefined) first = undefined;
  await wait;
  const locksOf = await service.davLocks.overEntries(grant, folder);
  const href = Buffer.from(hrefOf(pathOf(exchange).replace(/[^/]$/, "$&/")));

  async function* chunks(): AsyncGenerator<Buffer, void> {
    let page = first ?? (await readPage(undefined));
    const context = { keys: service.clusterKeys, nowMs: service.davLocks.now() };
    const document = new Multistatus(query, context, page.records.length + page.prefixes.length);
    document.add(own);
    for (; ; page = await readPage(page.next)) {
      for (const entry of await entriesOf(call, page, { folder, href, locksOf })) {
        document.add(entry);
        if (document.sizeBytes > chunkBytes) yield document.take();
      }
      if (page.next === undefined) return yield document.end();
    }
  }
  await sendCompressedChunks(exchange, chunks(), 207, xmlHeaders);
}

type PageReader = (after: string | undefined) => Promise<ListPage>;

/**
 * Returns a reader of the folder's pages. It lists as S3 does with the delimiter `/`, so the same policies apply. A
 * listing that would omit names is refused, because programs delete their copies of the names that a listing lacks.
 */
function folderReader({ options: { service }, exchange, grant }: DavCall, prefix: string): PageReader {
  const listing = { prefix: prefix.slice(bucketOf(prefix).length), delimiter: "/", "max-keys": String(pageSize) };
  if (prefix !== "") grant.access.describe({ listing: new Map(Object.entries(listing)) });
  if (!listsWhole(grant, prefix)) {
    const part = grant.folders.find((own) => own.startsWith(prefix) && own !== prefix);
    if (part === undefined) throw lackOf(grant, "list", prefix, { isPrefix: true });
    throw new DepositoError(
      "forbidden",
      `only some folders here may be listed: connect to each, such as ${hrefOf(part)}`,
    );
  }
  const isAborted = () => exchange.response.destroyed;
  return (after) => service.list({ grant, prefix, delimiter: "/", after: after ?? prefix, limit: pageSize, isAborted });
}

/**
 * Returns a reader of the top folder, for a key that may not list everything. Like S3's list of buckets, this listing
 * may leave out whole buckets.
 */
function bucketReader({ options: { service }, exchange, grant }: DavCall): PageReader {
  setPartialHeader(exchange.response, grant, "");
  const unseen = new Set(grant.folders.map(bucketOf).filter((bucket) => bucket !== ""));
  return async (after) => {
    const { buckets, next } = await listBucketPage(service, grant, { prefix: "", after, limit: pageSize });
    const prefixes = buckets.map(({ name }) => `${name}/`);
    for (const prefix of prefixes) unseen.delete(prefix);
    return { records: [], prefixes: next === undefined ? [...prefixes, ...unseen] : prefixes, next };
  };
}

interface Listing {
  readonly folder: string;
  readonly href: Buffer;
  readonly locksOf: (entry: () => string) => Entry["locks"];
}

async function entriesOf(call: DavCall, page: ListPage, { folder, href, locksOf }: Listing): Promise<readonly Entry[]> {
  const { grant } = call;
  const skippedBytes = Buffer.byteLength(folder);
  const entries: Entry[] = [];
  // The loop is paced, because each subfolder's marker needs a separate read, which may have to wait for the disk.
  const pacer = grant.pacer ?? new Pacer(call.options.clock);
  // Skip a folder without a name, which S3 allows, as in `a//b`. Its URL would be the same as that of `a/`.
  for (const name of page.prefixes.filter((each) => each !== `${folder}/`)) {
    await pacer.next();
    const bytes = Buffer.from(name);
    const rest = { bytes, from: skippedBytes, to: bytes.length };
    entries.push({ href, rest, ...folderFields(call, name), locks: grant.covers(name) ? locksOf(() => name) : [] });
  }
  const files = page.records.map(asListed);
  const hasAttributes = (file: ListedFile) => file.hasRecordAttributes || file.davProperties !== undefined;
  const mayRead = await grant.readableAmong(files.filter(hasAttributes));
  for (const file of files) {
    const { bytes, from, to } = file.rawName;
    const readable = hasAttributes(file) && mayRead(file.name) ? file : undefined;
    entries.push({
      href,
      rest: { bytes, from: from + skippedBytes, to },
      file,
      readable,
      locks: locksOf(() => file.name),
    });
  }
  return entries;
}
