/** Keeps the sessions, temporary keys, links and old secrets of each holder, and knows which of them are still valid. */
import type { Credentials, Nodes, Request } from "../server.ts";
import { type Accounts, type Holder, holders, person, type Rights, type Token } from "./accounts.ts";
import type { Name } from "./markers.ts";
import type { FileStep } from "./steps.ts";

interface Issued {
  readonly credentials: Credentials;
  readonly epoch: number | undefined;
  /** The provider's token that it was issued for. */
  readonly token?: Token | undefined;
}

export interface Link extends Omit<Issued, "credentials"> {
  hasLostFile?: boolean;
  readonly by: Holder;
  readonly name: Name;
  readonly url: URL;
}

/** How a holder acts in one step. `limit` and `token` narrow its rights. */
export interface Proof extends Omit<Issued, "epoch"> {
  readonly via: NonNullable<FileStep["via"]> | "secret";
  readonly isValid: boolean;
  readonly limit?: { readonly rights?: Rights | undefined; readonly link?: Name };
}

/** A valid proof, with an API that takes it. */
export interface Caller extends Proof {
  readonly by: Holder;
  readonly api: Request["api"];
}

export class Keyring {
  readonly sessions = new Map<Holder, Issued>();
  readonly temporaryKeys = new Map<Holder, Issued & { readonly rights?: Rights | undefined }>();
  readonly oldSecrets = new Map<Holder, string>();
  readonly lastLinks = new Map<Holder, Link>();
  readonly #nodes: Nodes;
  readonly #accounts: Accounts;

  constructor(nodes: Nodes, accounts: Accounts) {
    this.#nodes = nodes;
    this.#accounts = accounts;
  }

  /** Only the HTTP API takes sessions, and only S3 takes temporary keys. A person has no secret to fall back on. */
  async proofOf(by: Holder, via: FileStep["via"], api: Request["api"]): Promise<Proof> {
    const accounts = this.#accounts;
    const isActive = accounts.isActive(by);
    const [oldSecret, link] = [this.oldSecrets.get(by), this.lastLinks.get(by)];
    if (via === "old secret" && oldSecret !== undefined)
      return { via, credentials: { clientId: by, secret: oldSecret }, isValid: false };
    if (via === "link" && link !== undefined && api === "s3") {
      const credentials = await this.#nodes.keyOfLink(link.url);
      const isValid = isActive && link.epoch === accounts.linkEpoch(by);
      return { via, credentials, isValid, token: link.token, limit: { link: link.name } };
    }
    const [session, key] = [this.sessions.get(by), this.temporaryKeys.get(by)];
    const lasts = ({ epoch }: Issued) => isActive && epoch === accounts.sessionEpoch(by);
    if ((via === "temporary key" || by === person) && key !== undefined && api === "s3")
      return { ...key, via: "temporary key", isValid: lasts(key), limit: { rights: key.rights } };
    if ((via === "session" || by === person) && session !== undefined && api === "http")
      return { ...session, via: "session", isValid: lasts(session) };
    return { via: "secret", credentials: accounts.credentials(by), isValid: isActive && by !== person };
  }

  /** Every way in which somebody can authenticate now. */
  async callers(apis: readonly Request["api"][] = ["http", "s3"]): Promise<readonly Caller[]> {
    const callers = [];
    for (const by of holders)
      for (const api of apis)
        for (const via of [undefined, "session", "temporary key", "link"] as const) {
          const proof = await this.proofOf(by, via, api);
          if (proof.isValid && proof.via === (via ?? "secret")) callers.push({ ...proof, by, api });
        }
    return callers;
  }

  forgetExpired(): void {
    for (const issued of [this.sessions, this.temporaryKeys, this.lastLinks]) issued.clear();
  }
}
