/** The sequential model of a file, as a register that may be empty. */

import type { Model, State } from "./model.ts";

/** An operation on one file. Each value stands for one distinct content. */
export type FileOperation =
  | { readonly type: "deposit"; readonly value: string }
  | { readonly type: "create"; readonly value: string } // If-None-Match: *
  | { readonly type: "compare-and-set"; readonly expected: string; readonly value: string } // If-Match
  | { readonly type: "delete" }
  | { readonly type: "retrieve" };

/** The result that the client received. */
export type FileResult =
  | { readonly type: "deposited"; readonly how: "created" | "replaced" | "unchanged" }
  | { readonly type: "precondition-failed" }
  | { readonly type: "deleted" }
  | { readonly type: "missing" }
  | { readonly type: "found"; readonly value: string };

export const fileModel: Model<FileOperation, FileResult> = {
  perform,
  sameResult,
  isReadOnly: ({ type }) => type === "retrieve",
  provesNoChange: (result) => (result.type === "deposited" ? result.how === "unchanged" : result.type !== "deleted"),
};

function perform(state: State, operation: FileOperation): { readonly state: State; readonly result: FileResult } {
  switch (operation.type) {
    case "deposit":
      return deposit(state, operation.value);
    case "create":
      return state === undefined ? deposit(state, operation.value) : refused(state);
    case "compare-and-set":
      return state === operation.expected ? deposit(state, operation.value) : refused(state);
    case "delete":
      return { state: undefined, result: state === undefined ? { type: "missing" } : { type: "deleted" } };
    case "retrieve":
      return { state, result: state === undefined ? { type: "missing" } : { type: "found", value: state } };
  }
}

function deposit(state: State, value: string): { readonly state: State; readonly result: FileResult } {
  const how = state === undefined ? "created" : state === value ? "unchanged" : "replaced";
  return { state: value, result: { type: "deposited", how } };
}

function refused(state: State): { readonly state: State; readonly result: FileResult } {
  return { state, result: { type: "precondition-failed" } };
}

function sameResult(one: FileResult, other: FileResult): boolean {
  switch (one.type) {
    case "deposited":
      return other.type === "deposited" && one.how === other.how;
    case "found":
      return other.type === "found" && one.value === other.value;
    case "precondition-failed":
    case "deleted":
    case "missing":
      return other.type === one.type;
  }
}
