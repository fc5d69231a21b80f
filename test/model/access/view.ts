/** Reads everything that the owner and an anonymous reader can see, as a set of facts that can be compared. */
import type { AllRules } from "../../../client/wire/rules.ts";
import type { VersionPage } from "../../../client/wire/versions.ts";
import type { RecordPage } from "../../../client/wire.ts";
import { Violation } from "../findings.ts";
import { s3Listing, uploadListing } from "../listings.ts";
import { adminPath } from "../requests.ts";
import type { Request, Response, Server } from "../server.ts";
import { parentOf } from "../steps.ts";
import { dav, davEntries } from "../webdav-requests.ts";
import { buckets, contentIn, folders, names, wordOf } from "./markers.ts";

export type FactKind =
  /** The bytes, description, replica count and WebDAV properties that a name has now. */
  | "file"
  /** Bytes that are kept under a name, in any version. */
  | "stored"
  /** These are about one version or delete marker that S3 lists. */
  | "object"
  | "marker"
  | "lock"
  | "acl"
  | "upload"
  | "anonymous"
  | "bucket"
  | "bucket setting"
  | "configuration"
  | "accounts"
  /** The accounts with what they may do, which also follows from the policies of buckets. */
  | "effective rights";

export interface Fact {
  readonly kind: FactKind;
  /** A name or a folder. */
  readonly path: string;
  /** Tells the facts of one kind and path apart. */
  readonly id: string;
  readonly value: string;
}

export class View {
  readonly facts = new Map<string, Fact>();
  /** For each name, the newest first. */
  readonly versionNumbers = new Map<string, readonly number[]>();

  add(kind: FactKind, path: string, id: string, value: string): void {
    this.facts.set(`${kind} ${path} ${id}`, { kind, path, id, value });
  }

  get(kind: FactKind, path: string, id = ""): Fact | undefined {
    return this.facts.get(`${kind} ${path} ${id}`);
  }

  all(kinds: readonly FactKind[], path: string): readonly Fact[] {
    return [...this.facts.values()].filter((fact) => kinds.includes(fact.kind) && fact.path === path);
  }
}

export const bucketSettings = ["tagging", "cors", "ownershipControls", "publicAccessBlock"] as const;
const bucketConfiguration = [
  "versioning",
  "lifecycle",
  "object-lock",
  "policy",
  "website",
  "acl",
  "encryption",
] as const;
const lockHeaders = ["mode", "retain-until-date", "legal-hold"].map((name) => `x-amz-object-lock-${name}`);

export async function readView(server: Server): Promise<View> {
  const view = new View();
  await readFiles(server, view);
  await readProperties(server, view);
  for (const bucket of buckets) await readBucket(server, view, bucket);
  for (const { name, id } of await uploadListing(server)) view.add("upload", name, id, "");
  const rules = await json<AllRules>(server, "rules");
  for (const each of rules.folders) view.add("configuration", each.folder, "rules", JSON.stringify(each));
  const published = await json<{ folders: { folder: string }[] }>(server, "public-folders");
  for (const each of published.folders) view.add("configuration", each.folder, "publication", JSON.stringify(each));
  for (const list of ["keys", "users"]) {
    const withoutUse = (key: string, value: unknown) => (key === "lastUsedAt" ? undefined : value);
    const text = JSON.stringify(await json(server, list), withoutUse);
    view.add("effective rights", "", list, text);
    view.add("accounts", "", list, JSON.stringify(JSON.parse(text, withoutDerived)));
  }
  view.add("accounts", "", "policies", (await get(server, "s3", `${adminPath}list-canned-policies`)).text);
  for (const folder of folders.filter((each) => each !== "")) {
    const read = (path: string) =>
      server.send({ api: "s3", method: "GET", path: `/${wordOf(folder)}${path}`, by: "anonymous" });
    for (const name of names.filter((each) => each.startsWith(folder) && view.get("file", each) !== undefined)) {
      const { status, text } = await read(`/${name.slice(folder.length)}`);
      if (status === 200) view.add("anonymous", name, folder, text);
    }
    if ((await read("?list-type=2")).status === 200) view.add("anonymous", folder, "listing", "");
  }
  return view;
}

function withoutDerived(this: object, key: string, value: unknown): unknown {
  const ofServiceAccount = "user" in this || "parentKey" in this ? ["can", "folder", "folders", "rights"] : [];
  return ["effectiveRights", "exceptions", ...ofServiceAccount].includes(key) ? undefined : value;
}

async function get(server: Pick<Server, "send">, api: Request["api"], path: string, headers = {}): Promise<Response> {
  const response = await server.send({ api, method: "GET", path, headers });
  if (response.status !== 200) throw new Violation("the owner cannot read", `${path}: ${response.text}`);
  return response;
}

async function json<T>(server: Pick<Server, "send">, path: string): Promise<T> {
  return JSON.parse((await get(server, "http", `/v1/${path}`)).text) as T;
}

/** The bytes for each digest. They are read once, because they cannot change. */
const bytesByDigest = new Map<string, string>();

export async function readFiles(server: Pick<Server, "send">, view: View): Promise<void> {
  const { records } = await json<RecordPage>(server, "records");
  const { versions } = await json<VersionPage>(server, "versions?limit=1000");
  const bytesOf = async (sha256: string, path: string) => {
    if (!bytesByDigest.has(sha256)) bytesByDigest.set(sha256, (await get(server, "http", `/v1/files/${path}`)).text);
    return String(bytesByDigest.get(sha256));
  };
  for (const { name, sha256, description, contentType, replicas } of records) {
    const bytes = await bytesOf(sha256, name);
    view.add("file", name, "", [bytes, description, contentType, replicas].join(" "));
    view.add("stored", name, bytes, bytes);
  }
  for (const { name, sha256, version } of versions) {
    const bytes = await bytesOf(sha256, `${name}?version=${version}`);
    view.add("stored", name, bytes, bytes);
    view.versionNumbers.set(name, [...(view.versionNumbers.get(name) ?? []), version]);
  }
}

async function readProperties(server: Server, view: View): Promise<void> {
  for (const folder of new Set(names.filter((name) => view.get("file", name) !== undefined).map(parentOf)))
    for (const [name, xml] of davEntries((await server.send(dav("PROPFIND", folder, { depth: "1" }))).text))
      for (const marker of contentIn(xml))
        view.add("file", name, "", String(view.get("file", name)?.value).replace(" ", ` ${marker} `));
}

async function readBucket(server: Server, view: View, bucket: string): Promise<void> {
  const listing = await s3Listing(server, bucket);
  if (listing === undefined) return;
  const folder = `${bucket}/`;
  view.add("bucket", folder, "", "");
  for (const setting of [...bucketSettings, ...bucketConfiguration]) {
    const { status, text } = await server.send({ api: "s3", method: "GET", path: `/${bucket}?${setting}` });
    const isDefault =
      (setting === "versioning" && !text.includes("<Status>")) || (setting === "acl" && !text.includes("AllUsers"));
    const kind = bucketSettings.some((each) => each === setting) ? "bucket setting" : "configuration";
    if (status === 200 && !isDefault) view.add(kind, folder, setting, text);
  }
  for (const { name, id = "null", what } of listing) {
    if (what === "marker") {
      view.add("marker", name, id, "");
      continue;
    }
    const path = `/${name}?versionId=${id}`;
    const { text, headers } = await get(server, "s3", path, { "x-amz-tagging-directive": "ACCESS" });
    const attributes = ["x-amz-meta-note", "x-amz-tagging", "content-type", "x-amz-storage-class"];
    view.add("object", name, id, [text, ...attributes.map((header) => headers[header])].join(" "));
    const lock = lockHeaders
      .map((header) => headers[header])
      .join(" ")
      .replace("OFF", "")
      .trim();
    if (lock !== "") view.add("lock", name, id, lock);
    if ((await get(server, "s3", `${path}&acl`)).text.includes("AllUsers")) view.add("acl", name, id, text);
  }
}
