/** Reads all observable state of a server and compares it with the reference model. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { AuthorJson } from "../../client/wire/author.ts";
import type { BucketPage } from "../../client/wire/bucket.ts";
import type { FileVersion, PastPage, VersionPage } from "../../client/wire/versions.ts";
import type { ClientAccount, RecordPage } from "../../client/wire.ts";
import { lastVersionLeft } from "./file-history.ts";
import { agesOf } from "./filtered-rules.ts";
import { Difference } from "./findings.ts";
import { s3Listing, text, texts, uploadListing } from "./listings.ts";
import type { Model } from "./model.ts";
import { checkPast } from "./past.ts";
import { ageKinds, foreverDays, restorableDays, ruleFor, ruleOf, versionDays } from "./periods.ts";
import { algorithms, idOf, iso, keyHeaders, lifecycleElements, typeOf } from "./requests.ts";
import type { Response, Server } from "./server.ts";
import {
  type Actor,
  type Ages,
  type BucketName,
  blocks,
  bucketOf,
  buckets,
  bytesOf,
  type Encryption,
  folders,
  type Name,
  names,
  type PublicFolder,
  parentOf,
  publicNames,
  remoteName,
  type Step,
  sizeUnit,
} from "./steps.ts";
import { type Bucket, type Version } from "./store.ts";

function assertSame(topic: string, subject: string, actual: unknown, expected: unknown): void {
  const [server, model] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (server !== model) throw new Difference(topic, `${subject}\n  server: ${server}\n  model:  ${model}`);
}

const digest = (size: number) => createHash("sha256").update(bytesOf(size)).digest("hex");
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

export class Comparison {
  readonly #server: Server;
  readonly #model: Model;
  /** The state of each part of the model at its last comparison. */
  readonly #compared = new Map<string | number, string>();
  readonly #used = new Set<Name>();
  #pastChecks = 0;

  constructor(server: Server, model: Model) {
    this.#server = server;
    this.#model = model;
  }

  #s3(path: string, by: Actor = "owner", encryption?: Encryption): Promise<Response> {
    return this.#server.send({ api: "s3", method: "GET", path: `/${path}`, by, headers: keyHeaders(encryption) });
  }

  async #json<T>(path: string, otherwise?: T): Promise<T> {
    const response = await this.#server.send({ api: "http", method: "GET", path: `/v1/${path}` });
    if (response.status === 404 && otherwise !== undefined) return otherwise;
    assert.equal(response.status, 200, response.text);
    return JSON.parse(response.text) as T;
  }

  async noncurrent(): Promise<readonly FileVersion[]> {
    return this.#server.isS3Only ? [] : (await this.#json<VersionPage>("versions")).versions;
  }

  /**
   * Compares after a step. Unless `readsAll` is set, it skips parts that the step does not name and that have not
   * changed in the model.
   */
  async after(step: Step, noncurrent: readonly FileVersion[], readsAll: boolean): Promise<void> {
    const model = this.#model;
    const { entries, buckets: settings, published, rules, s3Days, lifecycle, uploads } = model.state;
    const hasHttp = !this.#server.isS3Only;
    const named: readonly unknown[] = Object.values(step);
    const isDue = (part: string | number, ...state: readonly unknown[]) => {
      const json = JSON.stringify(state, (key, value: unknown) =>
        key === "id" || key === "number" ? undefined : value,
      );
      const isChanged = this.#compared.get(part) !== json;
      this.#compared.set(part, json);
      return readsAll || isChanged;
    };
    const used = this.#usedNames(named);
    const due = used.filter((name) => isDue(name, model.history(name)) || named.includes(name));
    if (hasHttp) await this.#files();
    if (hasHttp) await this.#uploads();
    for (const bucket of buckets) await this.#s3Versions(bucket);
    if (hasHttp) for (const name of due) await this.#history(name);
    if (hasHttp)
      await this.#trash(
        noncurrent,
        isDue(
          "trash",
          entries.filter(({ endedAt }) => endedAt !== undefined),
        ),
      );
    if (hasHttp && isDue("past", entries)) await this.#past();
    for (const version of model.versions())
      if (isDue(version.serial, version, model.hasPublicAcl(version), model.isCold(version)))
        await this.#version(version);
    for (const bucket of buckets)
      if (isDue(bucket, settings[bucket], published[`${bucket}/`], rules, s3Days) || named.includes(bucket))
        await this.#settings(bucket);
    if (hasHttp && isDue("usage", entries, uploads)) await this.#usage();
    if (hasHttp && isDue("bucket usage", entries, settings)) await this.#bucketUsage();
    if (hasHttp && isDue("rules", rules, s3Days, lifecycle, settings)) await this.#rules();
    const isExposureDue = isDue("exposure", published, settings);
    for (const folder of Object.keys(publicNames) as PublicFolder[])
      await this.#anonymous(folder, isExposureDue ? used : due, isExposureDue || published[folder] !== undefined);
  }

  /** The listings show a name that gets a file unasked, so one that has never been used needs no reads of its own. */
  #usedNames(named: readonly unknown[]): readonly Name[] {
    for (const name of names) if (named.includes(name) || this.#model.history(name).length > 0) this.#used.add(name);
    return names.filter((name) => this.#used.has(name));
  }

  async #files(): Promise<void> {
    const { records } = await this.#json<RecordPage>("records");
    const files = names.flatMap((name) => this.#model.current(name) ?? []);
    assertSame(
      "files",
      "name, size, type, encryption",
      records.map(({ name, size, contentType, encryption }) => [name, size, contentType, encryption]),
      files.map(({ name, size, html, encryption }) => [name, size, typeOf(html), encryption]),
    );
    assertSame(
      "replicas",
      "name, count, is explicit",
      records.map(({ name, replicas, explicitReplicas = false }) => [name, replicas, explicitReplicas]),
      files.map(({ name, replicas, requestedReplicas }) => [name, replicas, requestedReplicas !== undefined]),
    );
    // A locked file stays on a remote that it should leave if no node can take the replica.
    const isDefined = ({ name, replicas }: { name: string; replicas: number }) =>
      replicas <= this.#model.maxReplicas(name as Name);
    assertSame(
      "placement",
      "name, replicas on nodes, on the remote",
      records
        .filter(isDefined)
        .map(({ name, placement }) => [
          name,
          placement.filter(({ remote }) => remote !== true).length,
          placement.filter(({ remote }) => remote === true).map(({ state }) => state),
        ]),
      files.filter(isDefined).map(({ name, replicas }) => {
        const hasRemote = this.#model.hasRemote(name);
        return [name, replicas - Number(hasRemote), hasRemote ? ["present"] : []];
      }),
    );
  }

  async #uploads(): Promise<void> {
    const unfinished = this.#model.unfinishedUploads().toReversed();
    const expected = names.flatMap((name) => unfinished.filter((upload) => upload.name === name));
    const [server, model] = [await uploadListing(this.#server), expected].map((list) =>
      list.map(({ name, id }) => [name, id]),
    );
    assertSame("uploads", "name, id", server, model);
  }

  async #s3Versions(bucket: BucketName): Promise<void> {
    const model = this.#model;
    const listing = await s3Listing(this.#server, bucket);
    assertSame("bucket exists", bucket, listing !== undefined, model.exists(bucket));
    const listed = listing ?? [];
    // S3 has no key for the bucket's own marker.
    const keyed = names.filter((name) => bucketOf(name) === bucket && name !== `${bucket}/`);
    const entries = keyed.flatMap((name) => model.s3Entries(name));
    for (const [at, entry] of entries.entries()) {
      const id = listed[at]?.id;
      const isNew = id !== "null" && model.s3Entries(entry.name).every((other) => other.id !== id);
      if (entry.s3 === "id" && isNew) entry.id ??= id;
    }
    assertSame(
      "S3 versions",
      "name, size, id, IsLatest",
      listed.map(({ name, what, id, isLatest }) => [name, what, id, isLatest]),
      entries.map((each) => [
        each.name,
        each.kind === "version" ? each.size : "marker",
        idOf(each),
        model.s3Entries(each.name)[0] === each,
      ]),
    );
    const times = entries.map((entry) => iso(entry.kind === "version" ? entry.modifiedAt : entry.since));
    if (!this.#server.isS3Only)
      assertSame(
        "LastModified",
        bucket,
        listed.map(({ at }) => at),
        times,
      );
  }

  async #history(name: Name): Promise<void> {
    const page = await this.#json<VersionPage>(`versions/${name}`, { versions: [], next: null });
    const history = this.#model.history(name);
    const versions = history.filter((entry) => entry.kind === "version");
    for (const [at, version] of versions.entries()) version.number ??= page.versions[at]?.version;
    assertSame(
      "history",
      `${name}: number, size, has the true digest, since, ended, endedAt`,
      page.versions.map((each) => [
        each.version,
        each.size,
        each.sha256 === digest(each.size),
        each.since,
        each.ended,
        each.endedAt,
      ]),
      versions.map(({ number, size, since, ended, endedAt, encryption }) => [
        number,
        size,
        encryption !== "sse-c",
        iso(since),
        ended,
        endedAt && iso(endedAt),
      ]),
    );
    const actorOf = (author: AuthorJson | undefined) => author && this.#server.actorOf?.(author);
    assertSame(
      "authors",
      `${name}: made by, deleted by`,
      page.versions.map(({ author, deletedBy }) => [actorOf(author), actorOf(deletedBy)]),
      versions.map(({ author, deletedBy }) => [author, deletedBy]),
    );
    assertSame(
      "moves",
      `${name}: number, made by, moved by`,
      (page.events ?? [])
        .filter(({ type }) => type === "moved")
        .map(({ version, author, by }) => [version, actorOf(author), actorOf(by)]),
      history.filter((entry) => entry.kind === "moved").map(({ number, author, by }) => [number, author, by]),
    );
  }

  async #trash(noncurrent: readonly FileVersion[], isDue: boolean): Promise<void> {
    const model = this.#model;
    const ended = (name: Name) => model.versions().filter((each) => each.name === name && each.endedAt !== undefined);
    const listed = (list: readonly FileVersion[]) =>
      list.map(({ name, version, keptUntil }) => [name, version, keptUntil]);
    const expected = (list: readonly Version[]) =>
      list.map((each) => [each.name, each.number, iso(Number(each.endedAt) + model.keepMs(each, Infinity))]);
    assertSame("noncurrent versions", "name, number, kept until", listed(noncurrent), expected(names.flatMap(ended)));
    if (!isDue) return;
    const shown = (await this.#json<VersionPage>("versions?deleted=true")).versions;
    const trash = names.flatMap((name) => {
      const { last, isBelowArrival } = lastVersionLeft(model, name);
      if (last === undefined || model.current(name) !== undefined) return [];
      // The manual does not specify whether a version is in the trash if its successor was permanently deleted.
      return last.ended === "deleted" || isBelowArrival || shown.some((each) => each.name === name) ? [last] : [];
    });
    assertSame("trash", "name, number", listed(shown), expected(trash));
  }

  /** Compares with a different earlier snapshot each time. */
  async #past(): Promise<void> {
    const snapshot = this.#model.snapshot(this.#pastChecks++ % 7);
    const path = `past?at=${iso(snapshot.at)}`;
    const [all, changed] = [await this.#json<PastPage>(path), await this.#json<PastPage>(`${path}&changed=true`)];
    checkPast(this.#model, snapshot, all, changed);
  }

  async #version(version: Version): Promise<void> {
    const { name, size, html, color, tag, retention, hold = false, number, encryption } = version;
    const { isS3Only } = this.#server;
    if (version.s3 === undefined || parentOf(name) === "") {
      const response = await this.#server.send({
        api: "http",
        method: "GET",
        path: `/v1/files/${name}?version=${number}`,
      });
      if (encryption === "sse-c") return assertSame("read without the key", `${name} ${number}`, response.status, 400);
      return assertSame(
        "undo version",
        `${name} ${number}`,
        [response.text, response.headers["content-type"]],
        [bytesOf(size), typeOf(html)],
      );
    }
    const path = `${name}?versionId=${idOf(version)}`;
    const { text: bytes, headers } = await this.#s3(version.endedAt === undefined ? name : path, "owner", encryption);
    assertSame(
      "bytes and metadata",
      path,
      [bytes, headers["content-type"], headers["x-amz-meta-color"]],
      [bytesOf(size), typeOf(html), color],
    );
    assertSame(
      "encryption",
      path,
      [headers["x-amz-server-side-encryption"], "x-amz-server-side-encryption-customer-algorithm" in headers],
      [encryption === "sse-c" ? undefined : encryption && algorithms[encryption], encryption === "sse-c"],
    );
    const until = headers["x-amz-object-lock-retain-until-date"];
    assertSame(
      "lock",
      path,
      [
        headers["x-amz-object-lock-mode"],
        isS3Only || (until && iso(Date.parse(String(until)))),
        headers["x-amz-object-lock-legal-hold"] === "ON",
      ],
      [retention?.mode, isS3Only || (retention && iso(retention.until)), hold],
    );
    const hasTags = headers["x-amz-tagging-count"] !== undefined;
    assertSame("tags", path, hasTags ? text((await this.#s3(`${path}&tagging`)).text, "Value") : undefined, tag);
    if (isS3Only) return;
    const md5 = `"${createHash("md5").update(bytes).digest("hex")}"`;
    assertSame(
      "ETag",
      `${path}: looks like an MD5, is the MD5`,
      [!String(headers["etag"]).includes("-"), headers["etag"] === md5],
      [version.etag === "md5", version.etag === "md5" && encryption !== "sse-c"],
    );
    const storageClass = this.#model.isCold(version) ? remoteName.toUpperCase() : `REPLICAS_${version.replicas}`;
    assertSame("storage class", path, headers["x-amz-storage-class"] ?? "REPLICAS_2", storageClass);
    assertSame(
      "ACL",
      path,
      (await this.#s3(`${path}&acl`)).text.includes("AllUsers"),
      this.#model.hasPublicAcl(version),
    );
  }

  async #settings(bucket: BucketName): Promise<void> {
    if (!this.#model.exists(bucket)) return;
    const { status, lock, retain, ownership } = this.#model.bucket(bucket);
    const read = async (resource: string, ...tags: readonly string[]) => {
      const response = await this.#s3(`${bucket}?${resource}`);
      return tags.map((tag) => text(response.text, tag));
    };
    assertSame("versioning", bucket, await read("versioning", "Status"), [status]);
    const locks = [lock && "Enabled", retain?.mode, retain?.days.toString()];
    assertSame("object lock", bucket, await read("object-lock", "ObjectLockEnabled", "Mode", "Days"), locks);
    const { encryption } = this.#model.state.rules[`${bucket}/`];
    assertSame("default encryption", bucket, await read("encryption", "SSEAlgorithm"), [
      encryption && algorithms[encryption],
    ]);
    const publication = this.#model.state.published[`${bucket}/`];
    const resource = /arn:aws:s3:::[^/"]*\/([^"]*)"/.exec((await this.#s3(`${bucket}?policy`)).text)?.[1];
    assertSame("policy", bucket, resource, publication?.pattern);
    if (this.#server.isS3Only) return;
    assertSame("ownership", bucket, await read("ownershipControls", "ObjectOwnership"), [ownership]);
    const { blocks: set, lifecycle = [], filtered = [] } = this.#model.bucket(bucket);
    assertSame(
      "blocks",
      bucket,
      await read("publicAccessBlock", ...blocks),
      blocks.map((block) => set && String(set.includes(block))),
    );
    if (lifecycle === "changed") return;
    const rules = (await this.#s3(`${bucket}?lifecycle`)).text.split("<Rule>").slice(1);
    const tags = ["Prefix", ...ageKinds.map((kind) => lifecycleElements[kind].replace(/.*\//, ""))];
    assertSame(
      "lifecycle",
      `${bucket}: ${tags.join(", ")}`,
      rules.map((rule) => tags.map((tag) => text(rule, tag) || undefined)),
      [...lifecycle, ...filtered.map(agesOf), ...this.#ownPeriods(bucket)].map((rule) => [
        rule.folder.slice(bucket.length + 1) || undefined,
        ...ageKinds.map((kind) => rule[kind]?.toString()),
      ]),
    );
  }

  /** The periods that apply in the bucket apart from its lifecycle configuration, which S3 reports after that. */
  #ownPeriods(bucket: BucketName): readonly (Ages & { readonly folder: string })[] {
    const { state } = this.#model;
    return folders
      .filter((folder) => bucketOf(folder) === bucket)
      .flatMap((folder) => {
        const periods = ageKinds.flatMap((kind): readonly (readonly [string, number])[] => {
          if (state.lifecycle[folder]?.[kind] !== undefined) return [];
          if (kind === "keepVersionsDays") {
            const days = versionDays(state, folder) ?? foreverDays;
            return days < foreverDays ? [[kind, Math.max(1, days)]] : [];
          }
          const days = (folder === `${bucket}/` ? ruleFor : ruleOf)(state, folder, kind);
          return days ? [[kind, days]] : [];
        });
        // An inherited period for uploads deletes no object, and makes no rule by itself.
        const isReported = periods.some(([kind]) => kind !== "endUploadsAfterDays" || state.rules[folder][kind]);
        return isReported ? { folder, ...Object.fromEntries(periods) } : [];
      });
  }

  async #usage(): Promise<void> {
    const model = this.#model;
    const { files, bytes, replicaBytes, formerVersions } = await this.#json<ClientAccount>("clients/me");
    const current = model.versions().filter(({ endedAt }) => endedAt === undefined);
    const currentBytes = sum(current.map(({ size }) => size));
    const uploads = model.unfinishedUploads();
    // The manual does not specify the size of an upload's record, or the replica count of its parts.
    const isExact = uploads.length === 0;
    assertSame(
      "usage",
      "files, bytes, replica bytes, noncurrent bytes",
      [files, isExact ? bytes : bytes - (bytes % sizeUnit), isExact && replicaBytes, formerVersions?.bytes ?? 0],
      [
        current.length + sum(uploads.map(({ size }) => (size === undefined ? 1 : 2))),
        currentBytes + model.partBytes(),
        isExact && sum(current.map(({ size, replicas }) => size * replicas)),
        model.usedBytes(true) - currentBytes,
      ],
    );
  }

  async #bucketUsage(): Promise<void> {
    const countOf = (versions: readonly Version[]) => ({
      files: versions.length,
      bytes: sum(versions.map(({ size }) => size)),
    });
    for (const { name, usage } of (await this.#json<BucketPage>("buckets")).buckets) {
      const own = this.#model
        .versions()
        .filter((version) => bucketOf(version.name) === name && version.name !== `${name}/`);
      const ended = own.filter(({ endedAt }) => endedAt !== undefined);
      assertSame(
        "bucket usage",
        "current, S3 versions, trash",
        [{ files: usage?.files, bytes: usage?.bytes }, usage?.s3Versions, usage?.trash],
        [
          countOf(own.filter(({ endedAt }) => endedAt === undefined)),
          countOf(ended.filter(({ s3 }) => s3 !== undefined)),
          countOf(ended.filter(({ s3 }) => s3 === undefined)),
        ],
      );
    }
  }

  async #rules(): Promise<void> {
    const model = this.#model;
    const all = await this.#json<Record<"folders" | "buckets", Record<string, unknown>[]>>("rules");
    const listed = all.folders;
    for (const folder of folders) {
      const kinds = ["replicas", "later", ...ageKinds, "remote", "encryption"] as const;
      const [rules, reported] = [listed, all.buckets].map((list) => list.find((each) => each["folder"] === folder));
      const { status, lock, retain }: Bucket = folder === `${bucketOf(folder)}/` ? model.bucket(folder) : {};
      assertSame(
        "rules",
        folder,
        kinds.map((kind) => rules?.[kind]),
        kinds.map((kind) =>
          kind === "keepVersionsDays" ? restorableDays(model.state, folder) : ruleOf(model.state, folder, kind),
        ),
      );
      assertSame(
        "versioning and lock in the rules",
        folder,
        [reported?.["versioned"] === true, reported?.["lock"]],
        [status === "Enabled", lock && { retention: retain && { mode: retain.mode.toLowerCase(), days: retain.days } }],
      );
    }
  }

  async #anonymous(folder: PublicFolder, due: readonly Name[], lists: boolean): Promise<void> {
    const model = this.#model;
    const inside = names.filter((name) => name.startsWith(folder));
    // A folder's marker has the URL of the folder.
    for (const name of inside.filter((each) => due.includes(each) && each !== folder)) {
      const path = `${publicNames[folder]}/${name.slice(folder.length)}`;
      const response = await this.#s3(path, "anonymous", model.current(name)?.encryption);
      const expected = model.isPubliclyReadable(folder, name) ? bytesOf(Number(model.current(name)?.size)) : "refused";
      assertSame("anonymous read", path, [403, 404].includes(response.status) ? "refused" : response.text, expected);
    }
    if (!lists) return;
    const response = await this.#s3(`${publicNames[folder]}?list-type=2`, "anonymous");
    const keys = inside
      .filter((name) => name !== folder && model.current(name) !== undefined)
      .map((name) => name.slice(folder.length));
    const expected = model.publication(folder)?.list === true ? keys : "refused";
    assertSame(
      "anonymous list",
      folder,
      [403, 404].includes(response.status) ? "refused" : texts(response.text, "Key"),
      expected,
    );
  }
}
