/** A bucket's subscriptions, and the filter that they share with listeners. */

import { hash } from "node:crypto";
import type { Sha256 } from "../../base/ids.ts";
import { encodeFields, listOf, textOf } from "../codec/fields.ts";
import { type Field, optional, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { maxNameBytes } from "../model/names.ts";
import type { FileEvent } from "./event.ts";

export interface EventFilter {
  /** As S3 writes them: `s3:ObjectCreated:Put`, or `s3:ObjectCreated:*`. */
  readonly events: readonly string[];
  /** Both apply to the name without its bucket. */
  readonly prefix?: string | undefined;
  readonly suffix?: string | undefined;
}

export interface Subscription extends EventFilter {
  readonly id: string;
  /** A webhook's name. The subscription yields nothing while no webhook has it. */
  readonly webhook: string;
}

export function matchesEvent(
  { events, prefix = "", suffix = "" }: EventFilter,
  { name, file }: Pick<FileEvent, "name" | "file">,
): boolean {
  const key = file.slice(file.indexOf("/") + 1);
  const full = `s3:${name}`;
  const isNamed = (pattern: string) =>
    pattern.endsWith("*") ? full.startsWith(pattern.slice(0, -1)) : pattern === full;
  return key.startsWith(prefix) && key.endsWith(suffix) && events.some(isNamed);
}

const text = verbatim((value) => textOf(value, maxNameBytes));
export const subscriptionsField: Field<readonly Subscription[]> = repeated(
  rowOf<Subscription>({
    id: text,
    webhook: text,
    events: repeated(text),
    prefix: optional(text),
    suffix: optional(text),
  }),
);

/** A hash of the subscriptions, used to detect concurrent changes. */
export function subscriptionsDigest(subscriptions: readonly Subscription[] = []): Sha256 {
  return hash("sha256", encodeFields(listOf(subscriptionsField.write(subscriptions))), "hex") as Sha256;
}
