/** Builds the context of each step's request, and remembers the uploads that later steps continue. */
import { text as textOf } from "../listings.ts";
import type { Response } from "../server.ts";
import type { Accounts } from "./accounts.ts";
import { bucketOf, contentMarker, type Name } from "./markers.ts";
import type { Context, Rule } from "./operation.ts";
import { operationNamed } from "./operations.ts";
import type { FileStep } from "./steps.ts";

interface StartedUpload {
  readonly id: string;
  /** The holder and the step that added it, because a new holder of the same name is another key. */
  readonly by: string;
  readonly startRule: Rule;
  partTag: string;
  /** The content that its maker could read while it built the upload. */
  known: string;
}

export class Contexts {
  readonly #accounts: Accounts;
  readonly #uploads = new Map<`${"upload" | "resumable"} ${Name}`, StartedUpload>();

  constructor(accounts: Accounts) {
    this.#accounts = accounts;
  }

  of(
    { by, name, to = name, folder, version = 0, allFiles }: FileStep,
    stepNumber: number,
    { view, credentials, nowMs, past, askOwner }: Pick<Context, "view" | "credentials" | "nowMs" | "past" | "askOwner">,
  ): Context {
    const pick = <T>(list: readonly T[]) => list[version % list.length];
    const upload = (kind: "upload" | "resumable") => {
      const { id = "x".repeat(22), by: maker, partTag = "none", startRule } = this.#uploads.get(`${kind} ${to}`) ?? {};
      return { id, partTag, startRule, isOwn: by !== undefined && maker === this.#accounts.idOf(by) };
    };
    return {
      name,
      to,
      folder: folder ?? `${bucketOf(name)}/`,
      bucket: bucketOf(name),
      path: (path) => (allFiles ? `all-files/${path}` : path),
      versionId: pick(view.all(["object", "marker"], name))?.id ?? "null",
      version: pick(view.versionNumbers.get(name) ?? []) ?? 1,
      upload: upload("upload"),
      resumable: upload("resumable"),
      marker: (kind) => contentMarker(kind, stepNumber),
      credentials,
      otherUser: by === "bob" ? "ann" : "bob",
      nowMs,
      past,
      view,
      askOwner,
    };
  }

  /** Takes the response to an accepted step. */
  keepUpload({ operation, by }: FileStep, { to, marker }: Context, { headers, text }: Response, known = ""): void {
    const { keeps, rule: startRule } = operationNamed(operation);
    const started = { by: by === undefined ? "owner" : this.#accounts.idOf(by), startRule, partTag: "none", known };
    if (keeps === "upload") this.#uploads.set(`upload ${to}`, { ...started, id: String(textOf(text, "UploadId")) });
    if (keeps === "resumable")
      this.#uploads.set(`resumable ${to}`, { ...started, id: String(String(headers["location"]).split("/").at(-1)) });
    const upload = this.#uploads.get(`upload ${to}`);
    if (keeps === "part" && upload !== undefined) {
      upload.partTag = textOf(text, "ETag") ?? String(headers["etag"]);
      upload.known += `${known} ${marker("bytes")}`;
    }
  }

  knownToUploader(name: Name): string | undefined {
    return this.#uploads.get(`upload ${name}`)?.known;
  }
}
