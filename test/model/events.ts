/** Compares the events of a step, and of the maintenance after it, with those that the model expects. */
import { Difference } from "./findings.ts";
import { names, type Operation, type Step } from "./steps.ts";
import type { Store } from "./store.ts";

/** Any other operation that writes a version is a copy. */
const writtenBy: Partial<Record<Operation, string>> = {
  s3Put: "Put",
  put: "Put",
  davPut: "Put",
  completeUpload: "CompleteMultipartUpload",
  tag: "PutTagging",
  retain: "PutRetention",
  hold: "PutLegalHold",
};

/** A revert may move a name's file away before or after it brings back the earlier one. */
const briefVacancy = /ObjectRemoved:Delete (\S+), (?=ObjectCreated:Copy \1(?:,|$))/g;

/** `seen` is undefined for a server whose events are not observed. Only the order within each name is promised. */
export function compareEvents({ operation }: Step, store: Store, seen: readonly string[] | undefined): void {
  const eventNames = {
    written: `ObjectCreated:${writtenBy[operation] ?? "Copy"}`,
    put: "ObjectCreated:Put",
    deleted: "ObjectRemoved:Delete",
    marked: "ObjectRemoved:DeleteMarkerCreated",
  };
  const expected = store.state.events.splice(0).map(({ name, kind }) => `${eventNames[kind]} ${name}`);
  if (seen === undefined) return;
  const position = (event: string) => names.findIndex((name) => event.endsWith(` ${name}`));
  const [actual, wanted] = [seen, expected].map((events) => {
    const text = events.toSorted((one, other) => position(one) - position(other)).join(", ");
    return operation === "revertFolder" ? text.replaceAll(briefVacancy, "") : text;
  });
  if (actual !== wanted) throw new Difference(`the events of ${operation}`, `[${actual}], but expected [${wanted}]`);
}
