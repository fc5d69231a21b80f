/** The client account, with its file and keys, on which the test requests operate. */

import { createHash } from "node:crypto";
import { Fields } from "./fields.ts";
import { headerIn, headOf, type RawResponse } from "./raw-exchange.ts";
import type { Observation, WatchedNode } from "./watched-node.ts";
import { type Credentials, protocolOf, type RequestSpec, stsRequest, writeRequest } from "./write-request.ts";

export const keyKinds = ["owner", "read", "add", "write", "folder", "user", "operator", "anonymous"] as const;
/** A temporary key signs only the S3 requests that ask for one, because the HTTP API does not take it. */
export type KeyKind = (typeof keyKinds)[number] | "temporary";

export const password = "the password of a user";
export const content = "the content of a file";
/** The key of the file in the account's bucket. The `folder` key has access to it. */
export const objectKey = "folder/file.txt";

export function digestOfContent(algorithm: string, encoding: "hex" | "base64"): string {
  return createHash(algorithm).update(content).digest(encoding);
}

export type AccountNode = Pick<WatchedNode, "ports" | "adminToken" | "send">;

/** A request that prepares a scenario did not succeed. */
export class SetUpError extends Error {}

let accountCount = 0;

/**
 * A client with one file in a published bucket. After a request changes any of this, the next one gets a new account.
 */
export class Account {
  /** Unique, because all clients share one namespace of public names. */
  readonly bucket = `bucket-${++accountCount}`;
  readonly fileName = `${this.bucket}/${objectKey}`;
  readonly userName = `user-of-${this.bucket}`;
  readonly node: AccountNode;
  readonly #credentials = new Map<KeyKind, Credentials>();
  clientId = "";
  /** The version of the file. */
  version = "";

  private constructor(node: AccountNode) {
    this.node = node;
    this.#credentials.set("operator", { type: "operator", token: node.adminToken });
    this.#credentials.set("anonymous", { type: "anonymous" });
  }

  static async create(node: AccountNode): Promise<Account> {
    const account = new Account(node);
    const { clientId = "", secret = "" } = jsonIn(await account.setUp({ route: "POST /v1/clients" }, "operator"));
    account.clientId = clientId;
    account.#credentials.set("owner", { type: "key", id: clientId, secret });
    const file = { route: "PUT /v1/files/{name}", params: { name: account.fileName }, body: content };
    account.version = String(jsonIn(await account.setUp(file))["version"]);
    const publishing = { list: true, errorPage: "missing.html" };
    await account.setUpJson("PUT /v1/public-folders/{name}", publishing, { name: `${account.bucket}/` });
    return account;
  }

  async credentials(kind: KeyKind): Promise<Credentials> {
    const known = this.#credentials.get(kind);
    if (known !== undefined) return known;
    const key = await this.#addKey(kind);
    this.#credentials.set(kind, key);
    return key;
  }

  async #addKey(kind: KeyKind): Promise<Credentials> {
    if (kind === "user") return await this.#addUser();
    if (kind === "temporary") return await this.#assumeRole();
    const rights =
      kind === "folder" ? { can: "write", folder: `${this.bucket}/folder/` } : { can: kind, admin: kind === "write" };
    const { keyId = "", secret = "" } = await this.setUpJson("POST /v1/keys", rights);
    return { type: "key", id: keyId, secret };
  }

  /** The user has rights that no plain key can have: it may change what it may not read. */
  async #addUser(): Promise<Credentials> {
    const rights = [{ prefix: `${this.bucket}/`, actions: ["put", "delete", "configure"] }];
    await this.setUpJson("POST /v1/users", { name: this.userName, password, rights });
    return { type: "key", id: this.userName, secret: password };
  }

  async #assumeRole(): Promise<Credentials> {
    const { body } = await this.setUp(stsRequest(new Fields(), "AssumeRole"));
    const element = (name: string) => new RegExp(`<${name}>(.*)</${name}>`).exec(body)?.[1] ?? "";
    return {
      type: "key",
      id: element("AccessKeyId"),
      secret: element("SecretAccessKey"),
      token: element("SessionToken"),
    };
  }

  async send(
    spec: RequestSpec,
    kind: KeyKind,
    fields = new Fields(),
  ): Promise<Observation & { readonly sent: string }> {
    const request = writeRequest(fields, spec, await this.credentials(kind), this.node.ports[protocolOf(spec)]);
    return { ...(await this.node.send(request)), sent: headOf(request) + request.body };
  }

  /** Sends a request that must succeed. */
  async setUp(spec: RequestSpec, kind: KeyKind = "owner"): Promise<RawResponse> {
    const { response, faults } = await this.send(spec, kind);
    if (response.status >= 200 && response.status < 300 && faults.length === 0) return response;
    throw new SetUpError(`${spec.route} returned ${response.status} ${response.body} ${faults.join("\n")}`);
  }

  async setUpJson(route: string, body: unknown, params = {}): Promise<Readonly<Record<string, string>>> {
    const headers = { "content-type": "application/json" };
    return jsonIn(await this.setUp({ route, params, headers, body: JSON.stringify(body) }));
  }

  /** Sends a request that must succeed, and returns its response header `name`. */
  async setUpFor(name: string, spec: RequestSpec): Promise<string> {
    return headerIn(await this.setUp(spec), name) ?? "";
  }
}

function jsonIn({ body }: RawResponse): Readonly<Record<string, string>> {
  return JSON.parse(body) as Readonly<Record<string, string>>;
}
