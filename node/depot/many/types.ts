import type { DepositoError } from "../../base/errors.ts";
import type { Sha256 } from "../../base/ids.ts";
import type { FileTerms } from "../../catalog/file-terms.ts";
import type { FileName } from "../../catalog/names.ts";
import type { FileRecord, Preconditions } from "../../catalog/types.ts";
import type { Replication } from "../../consensus/types.ts";
import type { DepositRequest, EditRequest } from "../file-requests.ts";
import type { Asked, DepositAnswer, RemovalTerms, Removed } from "../types.ts";
import type { ManyCommands } from "./many-commands.ts";

/** What came of one file of many: a refused one stops no other. */
export type Result<Answer> = { readonly answer: Answer } | { readonly refusal: DepositoError };

/** Puts the commands of one request's files into one log entry. */
export type Together = Pick<Replication, "propose" | "proposeAll">;

/** What all files of one request have in common. The read barrier was passed before. */
export interface AskedOfMany extends Pick<Asked, "grant" | "hasLeft" | "whenLeft">, Pick<EditRequest, "onCopy"> {
  /** Where the client may repeat the request, which then counts once for each file. */
  readonly commands?: ManyCommands | undefined;
}

/** A small file with its bytes. */
export interface SmallDeposit extends Pick<DepositRequest, "name" | "terms" | "preconditions"> {
  readonly bytes: Uint8Array;
  readonly declaredSha256?: Sha256 | undefined;
}

/** What many requests for single files could ask as well. */
export type FileChange =
  /** A deposit without its bytes, for a file that may have them. */
  | {
      readonly type: "deposit";
      readonly name: FileName;
      readonly sha256: Sha256;
      readonly sizeBytes: number;
      readonly terms: FileTerms;
      readonly preconditions: Preconditions;
    }
  | ({ readonly type: "edit" } & Pick<EditRequest, "name" | "terms" | "newName" | "replacesNone" | "preconditions">)
  | ({ readonly type: "remove"; readonly name: FileName; readonly preconditions: Preconditions } & Pick<
      RemovalTerms,
      "needsNoFile"
    >);

export type ChangeAnswer =
  | ({ readonly type: "deposited" } & DepositAnswer)
  | { readonly type: "bytes-needed" }
  | { readonly type: "edited"; readonly record: FileRecord }
  | ({ readonly type: "removed" } & Removed);

/** The verbs for many files of a client at once; one result for each, in their order. */
export interface ManyVerbs {
  depositMany(asked: AskedOfMany, files: readonly SmallDeposit[]): Promise<readonly Result<DepositAnswer>[]>;
  changeMany(asked: AskedOfMany, changes: readonly FileChange[]): Promise<readonly Result<ChangeAnswer>[]>;
}
