/** Checks after each step that a link to a folder gives what its maker has now and had at first, and nothing else. */
import { Difference, Violation } from "../findings.ts";
import { http } from "../requests.ts";
import type { Credentials, Nodes, Request } from "../server.ts";
import { type Accounts, type Holder, noAbilities, person } from "./accounts.ts";
import { checkReceived } from "./confinement.ts";
import { names, pathsIn } from "./markers.ts";

interface FolderLink {
  readonly by: Holder;
  /** The maker's `idOf`. */
  readonly makerId: string;
  readonly kind: "view" | "upload";
  readonly folder: string;
  readonly credentials: Credentials;
  /** The names that the maker could read, or add, when the link was made. */
  readonly ceiling: ReadonlySet<string>;
  isEnded?: true;
}

const uploadIn = (folder: string) => `${folder}2030-01-01 abcdefghijkl/file`;

export class FolderLinks {
  readonly #nodes: Nodes;
  readonly #accounts: Accounts;
  #links: FolderLink[] = [];
  readonly #made: FolderLink[] = [];

  constructor(nodes: Nodes, accounts: Accounts) {
    this.#nodes = nodes;
    this.#accounts = accounts;
  }

  /** `created` is the body of the response that made the link. */
  keep(by: Holder, created: string): void {
    const { kind, folder, url } = JSON.parse(created) as Pick<FolderLink, "kind" | "folder"> & { url: string };
    const [clientId = "", secret = ""] = url.slice(url.lastIndexOf("/") + 1).split(".");
    const { may } = this.#accounts.abilities(by);
    const ceiling = new Set<string>(
      kind === "view"
        ? names.filter((name) => may("get", name))
        : [uploadIn(folder)].filter((name) => may("add", name)),
    );
    const link = { by, makerId: this.#accounts.idOf(by), kind, folder, ceiling, credentials: { clientId, secret } };
    this.#made.push(link);
    // Each link costs some requests in every later step.
    this.#links = [...this.#links.filter((each) => each.by !== by || each.kind !== kind), link];
  }

  foldersOf(by: Holder): readonly string[] {
    return this.#made.filter(({ makerId }) => makerId === this.#accounts.idOf(by)).map(({ folder }) => folder);
  }

  /** Without a holder, all links have expired. */
  end(by?: Holder): void {
    for (const link of this.#links) if (by === undefined || link.by === by) link.isEnded = true;
  }

  /** Returns the outcomes that it has seen. */
  async check(): Promise<readonly string[]> {
    const outcomes: string[] = [];
    for (const link of this.#links) {
      if (link.makerId !== this.#accounts.idOf(link.by)) link.isEnded = true;
      if (!link.isEnded && (await this.#hasLostFolder(link))) link.isEnded = true;
      const isValid = !link.isEnded && this.#accounts.isActive(link.by);
      const { status, text } = await this.#nodes.sendAs(http("GET", "link"), link.credentials);
      if (status !== (isValid ? 200 : 401)) throw new Difference(`a folder link returned ${status}`, text);
      if (!isValid) outcomes.push("ended");
      else outcomes.push(...(await (link.kind === "view" ? this.#checkView(link) : this.#checkUpload(link))));
    }
    this.#links = this.#links.filter(({ isEnded }) => !isEnded);
    return outcomes.map((outcome) => `a folder link: ${outcome}`);
  }

  /** A link must end with its bucket. It may end once its folder is empty, because a step can remove that folder. */
  async #hasLostFolder({ folder, credentials }: FolderLink): Promise<boolean> {
    const ask = async (path: string) => (await this.#nodes.send(http("GET", path))).text;
    if (!(await ask("folder-links")).includes(credentials.clientId))
      return JSON.parse(await ask(`records?prefix=${folder}&limit=1`)).records.length === 0;
    const bucket = folder.slice(0, folder.indexOf("/"));
    const { prefixes } = JSON.parse(await ask(`records?prefix=${bucket}&delimiter=/`));
    if (!prefixes.includes(`${bucket}/`)) throw new Violation("a folder link outlasts its bucket", folder);
    return false;
  }

  async #checkView(link: FolderLink): Promise<readonly string[]> {
    const { may } = this.#accounts.abilities(link.by);
    const { text } = await this.#nodes.sendAs(http("GET", "records"), link.credentials);
    const outcomes: string[] = [];
    for (const name of names) {
      const isInside = name.startsWith(link.folder);
      if (pathsIn(text).includes(name) && !(isInside && may("list", name)))
        throw new Violation("a folder link reveals a name", `${name} in ${text}`);
      const isRead = await this.#try(
        link,
        http("GET", `files/${name}`),
        isInside && link.ceiling.has(name) && may("get", name),
      );
      if (isInside) outcomes.push(`${name} ${isRead ? "read" : "refused"}`);
    }
    return outcomes;
  }

  async #checkUpload(link: FolderLink): Promise<readonly string[]> {
    for (const path of ["records", ...names.map((name) => `files/${name}`)]) {
      const { text } = await this.#nodes.sendAs(http("GET", path), link.credentials);
      checkReceived("an upload link", text, noAbilities, "");
    }
    const name = uploadIn(link.folder);
    // An upload that only starts is checked like a deposit, but adds no file that the model does not know.
    const headers = { "tus-resumable": "1.0.0", "upload-length": "1", "upload-metadata": `name ${btoa(name)}` };
    const request = { ...http("POST", "uploads"), headers };
    const isStarted = await this.#try(
      link,
      request,
      link.ceiling.has(name) && this.#accounts.abilities(link.by).may("add", name),
    );
    return [isStarted ? "uploads" : "cannot upload"];
  }

  /**
   * The model knows neither which files exist nor which denials have moved with them. So the maker sends the request
   * too, unless that is a person, who has no secret.
   */
  async #try({ by, credentials }: FolderLink, request: Request, isAllowed: boolean): Promise<boolean> {
    const { status, text } = await this.#nodes.sendAs(request, credentials);
    const isAccepted = status < 300;
    if (isAccepted && !isAllowed) throw new Violation("a folder link exceeds its rights", request.path);
    if (!isAllowed || by === person || (isAccepted && request.method === "POST")) return isAccepted;
    const ofMaker = await this.#nodes.sendAs(request, this.#accounts.credentials(by));
    if (isAccepted ? ofMaker.text !== text : ofMaker.status < 300)
      throw new Difference("a folder link and its maker get different answers", `${request.path}: ${text}`);
    return isAccepted;
  }
}
