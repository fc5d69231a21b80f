/** Implements `client.folders`: has the cluster move a folder. */

import type { Abortable, Connection } from "../connection/connection.ts";
import type { Consequence } from "../wire/consequence.ts";
import type { MoveStep, StartedMove } from "../wire/folder-moves.ts";
import type { RulesMoved } from "./rules.ts";

export interface FolderMoveOptions extends Abortable {
  /** If false, a file whose new name is taken stays where it is. */
  readonly overwrite?: boolean | undefined;
}

export interface FolderMove {
  /** What has become of the folder's rules so far. */
  readonly rules: RulesMoved;
  /**
   * Moves the files step by step, and yields each step's results. If nobody calls this, the cluster moves the files
   * itself, up to a minute later.
   */
  steps(): AsyncGenerator<MoveStep>;
}

/** Moves folders. In every method, `from` and `to` are folder names that end with `/`. */
export class Folders {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Starts to move a folder with its files and rules. The move finishes even if this program or a node dies. */
  async move(from: string, to: string, { overwrite, signal }: FolderMoveOptions = {}): Promise<FolderMove> {
    const connection = this.#connection;
    const start = { method: "POST", path: "/v1/moves", json: { from, to, overwrite }, isChange: true, signal };
    const { rules = { outcome: "none" } } = await connection.requestJson<StartedMove>(start, {});
    const next = { ...start, path: "/v1/moves/steps", json: { from, to } };
    return {
      rules,
      async *steps() {
        for (let step: MoveStep | undefined; step?.end === undefined; yield step)
          step = await connection.requestJson<MoveStep>(next, { files: "list" });
      },
    };
  }

  /** A dry run of `move`: returns the consequences for which it would need consent. */
  async consequences(from: string, to: string, options: FolderMoveOptions = {}): Promise<readonly Consequence[]> {
    const { overwrite, signal } = options;
    const request = { method: "POST", path: "/v1/moves?dryRun=true", json: { from, to, overwrite }, signal };
    return (await this.#connection.requestJson<StartedMove>(request, { consequences: "list" })).consequences ?? [];
  }

  /**
   * Returns the consequences of copying the folder's files, such as files that are replaced. They are the consequences
   * of a move, without those for the source, which a copy leaves as it is.
   */
  async copyConsequences(from: string, to: string, options: FolderMoveOptions = {}): Promise<readonly Consequence[]> {
    const ofSource = ["publication-stays", "links-ended", "deleted-earlier"];
    return (await this.consequences(from, to, options)).filter(({ code }) => !ofSource.includes(code));
  }
}
