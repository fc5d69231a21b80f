import { folderReverted, record, versionPage } from "./answers.ts";
import type { Abortable, Connection } from "./connection.ts";
import type { FileVersion, FolderReverted } from "./former-versions.ts";
import { encodeName } from "./names.ts";
import { withState } from "./older-records.ts";
import type { FileRecordJson } from "./wire.ts";

export interface FolderRevertOptions extends Abortable {
  /** Files whose names begin with it; all if left out. */
  readonly prefix?: string | undefined;
  /** Only the file whose whole name is `prefix`. Older nodes refuse it. */
  readonly exact?: boolean | undefined;
  readonly to: Date;
  /** Only tell what would come of it. */
  readonly dryRun?: boolean | undefined;
  /** Called with the sums so far, after each part. */
  readonly onProgress?: ((sums: FolderRevertSums) => void) | undefined;
}
export type FolderRevertSums = Pick<FolderReverted, "reverted" | "deleted" | "unchanged" | "lost" | "busy">;

/** What files were before they were replaced or removed, as far as the rule of their folder keeps it. */
export class Versions {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** What a file is and was, the newest first. */
  history(name: string, options: Abortable = {}): AsyncGenerator<FileVersion> {
    return this.#pages(pathOf(name), {}, options);
  }

  /** Former versions in name order, the newest of each first; with `deleted`, only the last one of each file that is gone. */
  list({
    prefix = "",
    deleted = false,
    ...options
  }: Abortable & {
    readonly prefix?: string | undefined;
    readonly deleted?: boolean | undefined;
  } = {}): AsyncGenerator<FileVersion> {
    return this.#pages("/v1/versions", { prefix, deleted: String(deleted) }, options);
  }

  /** Gives a file a content again that it had; what it has now becomes a former version. */
  async revert(name: string, version: number, options: Abortable = {}): Promise<FileRecordJson> {
    const ask = { method: "POST", path: pathOf(name), json: { version }, isChange: true, ...options };
    return withState(await this.#connection.askJson(ask, record));
  }

  /** Gives all files of a folder the content again that they had at a time. After an interruption, the same call goes on. */
  async revertFolder(options: FolderRevertOptions): Promise<FolderRevertSums & Pick<FolderReverted, "plannedAt">> {
    const { prefix = "", exact, to, dryRun, onProgress, signal } = options;
    let plannedAt: string | undefined;
    const sums = { reverted: 0, deleted: 0, unchanged: 0, lost: 0, busy: 0 };
    const path = `/v1/reverts${dryRun === true ? "?dryRun=true" : ""}`;
    for (let after: string | null | undefined; after !== null; ) {
      const json = { prefix, exact: exact || undefined, to: to.toISOString(), after };
      const isChange = dryRun !== true;
      const part = await this.#connection.askJson({ method: "POST", path, json, isChange, signal }, folderReverted);
      for (const kind of Object.keys(sums) as (keyof FolderRevertSums)[]) sums[kind] += part[kind];
      onProgress?.({ ...sums });
      plannedAt = part.plannedAt;
      after = part.next;
    }
    return plannedAt === undefined ? sums : { ...sums, plannedAt };
  }

  /** Deletes former versions of a file for good: one, or all; the file stays. */
  async remove(name: string, { version, signal }: Abortable & { readonly version?: number } = {}): Promise<void> {
    const query = version === undefined ? "" : `?version=${version}`;
    const path = `${pathOf(name)}${query}`;
    await this.#connection.askNothing({ method: "DELETE", path, isChange: true, signal });
  }

  async *#pages(path: string, query: Record<string, string>, options: Abortable): AsyncGenerator<FileVersion> {
    for (let after: string | null = ""; after !== null; ) {
      const asked = new URLSearchParams({ ...query, limit: "1000", ...(after === "" ? {} : { after }) });
      const page = await this.#connection.askJson(
        { method: "GET", path: `${path}?${asked.toString()}`, ...options },
        versionPage,
      );
      yield* page.versions;
      after = page.next;
    }
  }
}

function pathOf(name: string): string {
  return `/v1/versions/${encodeName(name)}`;
}
