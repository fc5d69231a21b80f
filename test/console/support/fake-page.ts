/**
 * Fake browser globals and a fake in-memory node, so that the console's state modules can be tested without a browser
 * or a cluster.
 */

import { createHash } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { digestHeader } from "../../../client/base/sha256.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";

/** A file stored in the fake node. */
interface StoredFile {
  readonly bytes: string;
  readonly version: number;
  readonly present: number;
}

interface Removal {
  readonly name: string;
  readonly ifMatch: string;
}

/** The bytes received so far of a resumable upload. */
interface Upload {
  readonly name: string;
  readonly sizeBytes: number;
  bytes: string;
}

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

/** Open it once in each process, before importing anything from `console/`. */
export class FakePage {
  /** By `<client id> <name>`. */
  readonly files = new Map<string, StoredFile>();
  readonly replicas = 2;
  /** The number of replicas present right after a deposit. */
  initialReplicas = 2;
  /** Secrets other than this one are refused. */
  secret = "right";
  /** Called before each request is handled. */
  before: (method: string, path: string) => Promise<void> | void = () => undefined;
  /** Simulates a network outage: connections are closed without a response. */
  isOffline = false;
  /** The outage starts once this many bytes of a resumable upload have arrived. */
  offlineAtBytes = Number.POSITIVE_INFINITY;
  /** Whether a request is forbidden. */
  refuses: (method: string) => boolean = () => false;
  /** The open event streams. */
  readonly streams = new Set<ServerResponse>();
  readonly document = Object.assign(new EventTarget(), { hidden: false, documentElement: { lang: "", dataset: {} } });
  readonly #uploads = new Map<string, Upload>();
  #version = 0;

  static async open(): Promise<FakePage> {
    const page = new FakePage();
    const server = createServer((request, response) => void page.#handle(request, response));
    const port = await listenOnFreePort(server);
    const windowEvents = new EventTarget();
    const globals = {
      location: { ...addressParts(port), pathname: "/console", hash: "#/files/" },
      document: page.document,
      localStorage: storage(),
      sessionStorage: storage(),
      addEventListener: windowEvents.addEventListener.bind(windowEvents),
      removeEventListener: windowEvents.removeEventListener.bind(windowEvents),
    };
    for (const [name, value] of Object.entries(globals))
      Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
    return page;
  }

  /** Stores a file as if another program had deposited it. */
  store(clientId: string, name: string, bytes: string, present = this.replicas): StoredFile {
    const file = { bytes, version: ++this.#version, present };
    this.files.set(`${clientId} ${name}`, file);
    return file;
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "", url = "" } = request;
    const { pathname, searchParams } = new URL(url, "http://node");
    const credentials = Buffer.from(request.headers.authorization?.slice("Basic ".length) ?? "", "base64").toString();
    const [clientId = "", secret] = credentials.split(":");
    await this.before(method, pathname);
    if (this.isOffline) return void request.socket.destroy();
    if (secret !== this.secret) return refuse(response, 401, "unauthenticated");
    if (this.refuses(method)) return refuse(response, 403, "forbidden");
    const [, kind, encoded = ""] = /^\/v1\/(files|records)\/(.*)$/.exec(pathname) ?? [];
    const name = decodeURIComponent(encoded);
    const key = `${clientId} ${name}`;
    const handlers: Record<string, Handler> = {
      "GET /v1/clients/me": () => reply(response, { clientId, label: clientId, files: 0, bytes: 0, replicaBytes: 0 }),
      "POST /v1/sessions": () => reply(response, { token: secret, expiresAt: "2100-01-01T00:00:00.000Z" }, 201),
      "GET /v1/cluster": () => reply(response, { cluster: "c", nodes: [] }),
      "GET /v1/cluster/events": () => {
        this.streams.add(response);
        response.on("close", () => this.streams.delete(response));
        response.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders();
      },
      "GET /v1/public-folders": () => reply(response, { folders: [] }),
      "GET /v1/records": () => reply(response, this.#list(clientId, searchParams)),
      "GET /v1/usage": () => {
        const { prefixes } = this.#list(clientId, searchParams);
        const folders = prefixes.map((prefix) => {
          const sizes = this.#filesWithPrefix(clientId, prefix).map(([, { bytes }]) => bytes.length);
          const size = sizes.reduce((sum, each) => sum + each, 0);
          const modifiedAt = new Date(0).toISOString();
          return { prefix, files: sizes.length, bytes: size, replicaBytes: size * this.replicas, modifiedAt };
        });
        reply(response, { files: 0, bytes: 0, replicaBytes: 0, folders, next: null });
      },
    };
    const handler = handlers[`${method} ${pathname}`];
    if (handler !== undefined) return handler(request, response);
    if (pathname === "/v1/changes") {
      const { changes } = JSON.parse(Buffer.concat(await request.toArray()).toString()) as { changes: Removal[] };
      return reply(response, { results: changes.map((change) => this.#remove(clientId, change)) });
    }
    if (pathname.startsWith("/v1/uploads")) return await this.#handleUpload(request, response, clientId);
    const existing = this.files.get(key);
    if (kind === "files" && method === "PUT") {
      const bytes = Buffer.concat(await request.toArray()).toString();
      const { "if-match": ifMatch, "if-none-match": ifNoneMatch } = request.headers;
      const isRefused = ifMatch === undefined ? ifNoneMatch === "*" && existing : ifMatch !== etagOf(existing);
      if (isRefused) return refuse(response, 412, "precondition-failed");
      const file = this.store(clientId, name, bytes, this.initialReplicas);
      return reply(response, { ...this.#record(name, file), outcome: existing === undefined ? "created" : "replaced" });
    }
    if (existing === undefined) return refuse(response, 404, "file-not-found");
    if (method === "DELETE") {
      if (request.headers["if-match"] !== etagOf(existing)) return refuse(response, 412, "precondition-failed");
      this.files.delete(key);
      return void response.writeHead(204).end();
    }
    if (kind === "files") return void response.writeHead(200, headersOf(existing)).end(existing.bytes);
    reply(response, this.#record(name, existing));
  }

  /** Handles one removal in a batch. */
  #remove(clientId: string, { name, ifMatch }: Removal) {
    const existing = this.files.get(`${clientId} ${name}`);
    const slug = this.refuses("DELETE")
      ? "forbidden"
      : existing === undefined
        ? "file-not-found"
        : ifMatch !== etagOf(existing) && "precondition-failed";
    if (slug !== false) {
      const problem = { type: `/problems/${slug}`, title: slug, detail: slug, status: 400, instance: "1" };
      return { name, outcome: "refused", problem };
    }
    this.files.delete(`${clientId} ${name}`);
    return { name, outcome: "removed" };
  }

  /** Implements the subset of tus that a resumable upload needs. */
  async #handleUpload(request: IncomingMessage, response: ServerResponse, clientId: string): Promise<void> {
    const { method, url = "", headers } = request;
    const upload = this.#uploads.get(url);
    const tus = { "tus-resumable": "1.0.0" };
    if (upload === undefined) {
      const [, encoded = ""] = /(?:^|,)name (\S+?)(?:,|$)/.exec(String(headers["upload-metadata"])) ?? [];
      const path = `/v1/uploads/${this.#uploads.size}`;
      const name = Buffer.from(encoded, "base64").toString();
      this.#uploads.set(path, { name, sizeBytes: Number(headers["upload-length"]), bytes: "" });
      return void response.writeHead(201, { ...tus, location: path }).end();
    }
    if (method === "PATCH")
      for await (const chunk of request) {
        upload.bytes += String(chunk);
        this.isOffline = upload.bytes.length >= this.offlineAtBytes;
        if (this.isOffline) return void request.socket.destroy();
      }
    const end = { "deposito-outcome": "created", "deposito-version": 1 };
    const isComplete = upload.bytes.length === upload.sizeBytes;
    const file = isComplete ? this.store(clientId, upload.name, upload.bytes) : undefined;
    const state = { ...tus, "upload-offset": upload.bytes.length, ...(file && { ...end, etag: etagOf(file) }) };
    response.writeHead(204, state).end();
  }

  #filesWithPrefix(clientId: string, prefix: string): readonly (readonly [name: string, file: StoredFile])[] {
    return [...this.files]
      .map(([key, file]) => [key.slice(clientId.length + 1), file] as const)
      .filter(([name]) => this.files.has(`${clientId} ${name}`) && name.startsWith(prefix));
  }

  /** Returns a page of the files and folders under a prefix, sorted by name. */
  #list(clientId: string, query: URLSearchParams) {
    const prefix = query.get("prefix") ?? "";
    const after = query.get("after") ?? "";
    const byEntry = new Map<string, StoredFile>();
    const search = query.get("search")?.toLowerCase() ?? "";
    for (const [name, file] of this.#filesWithPrefix(clientId, prefix)) {
      if (!name.slice(prefix.length).toLowerCase().includes(search)) continue;
      const end = query.has("delimiter") ? name.indexOf("/", prefix.length) + 1 : 0;
      byEntry.set(end === 0 ? name : name.slice(0, end), file);
    }
    const all = [...byEntry].filter(([name]) => name > after).sort(([one], [other]) => (one < other ? -1 : 1));
    const page = all.slice(0, Number(query.get("limit")));
    const isFolder = (name: string) => name.endsWith("/");
    return {
      records: page.filter(([name]) => !isFolder(name)).map(([name, file]) => this.#record(name, file)),
      prefixes: page.map(([name]) => name).filter(isFolder),
      next: all.length > page.length ? page.at(-1)?.[0] : null,
    };
  }

  #record(name: string, file: StoredFile) {
    const placement = Array.from({ length: this.replicas }, (_, at) => ({
      node: `n${at + 1}`,
      state: at < file.present ? "present" : "missing",
    }));
    const etag = etagOf(file);
    const at = new Date(0).toISOString();
    const fields = { size: file.bytes.length, contentType: "text/plain", createdAt: at, updatedAt: at };
    return {
      name,
      ...fields,
      version: file.version,
      replicas: this.replicas,
      etag,
      sha256: etag.slice(1, -1),
      placement,
    };
  }
}

function etagOf(file: StoredFile | undefined): string {
  return file === undefined ? "" : `"${createHash("sha256").update(file.bytes).digest("hex")}"`;
}

/** Returns the response headers of a retrieval. */
function headersOf(file: StoredFile) {
  const etag = etagOf(file);
  const length = { "content-length": Buffer.byteLength(file.bytes), "content-type": "text/plain" };
  return { ...length, "deposito-version": file.version, etag, "repr-digest": digestHeader(etag.slice(1, -1)) };
}

function reply(response: ServerResponse, body: unknown, status = 200, type = "application/json"): void {
  response.writeHead(status, { "content-type": type }).end(JSON.stringify(body));
}

function refuse(response: ServerResponse, status: number, slug: string): void {
  reply(response, { type: `/problems/${slug}`, title: slug, detail: slug, status }, status, "application/problem+json");
}

function addressParts(port: number) {
  const host = `127.0.0.1:${port}`;
  return { origin: `http://${host}`, protocol: "http:", host, hostname: "127.0.0.1", port: String(port) };
}

function storage() {
  const items = new Map<string, string>();
  return {
    getItem: (name: string) => items.get(name) ?? null,
    setItem: (name: string, value: string) => void items.set(name, value),
    removeItem: (name: string) => void items.delete(name),
  };
}
