/** Chooses, at random from a seed, which bad values are sent in which fields and with which keys. */

import { pick, type Random, shuffled } from "../../support/seeded-random.ts";
import { keyKinds } from "./account.ts";
import type { Changes } from "./fields.ts";
import type { Case, RequestUnderTest } from "./request-under-test.ts";

export interface CaseCounts {
  /** The maximum number of values for one field of one request. With 0, only the random cases of `perKey` run. */
  readonly perField: number;
  /** Only the fields for which `<request>: <field>` matches get `perField` values. */
  readonly pattern: RegExp;
  /** Cases for each request and kind of key; one in three has two bad values. */
  readonly perKey: number;
}

/** A field of one request. */
interface Field {
  readonly name: string;
  readonly labels: readonly string[];
  /** Fields that the same code reads have the same group. */
  readonly group: string;
}

/** Fields that shared code reads for all routes. */
const common = /^(?:header|signature|basic|path (?:bucket|key|name)$)/;

/**
 * Chooses the cases of each request. The fields of a group divide their values among them: each takes the next values,
 * at least one, from a shuffled list.
 */
export function chooseCases(
  subjects: readonly RequestUnderTest[],
  counts: CaseCounts,
  random: Random,
): Map<RequestUnderTest, Case[]> {
  const fieldsOf = ({ name: request, route, fields }: RequestUnderTest): readonly Field[] =>
    [...fields]
      .filter(([name]) => counts.pattern.test(`${request}: ${name}`))
      .map(([name, labels]) => ({ name, labels, group: common.test(name) ? name : `${route}: ${name}` }));
  const groups = Map.groupBy(subjects.flatMap(fieldsOf), ({ group }) => group);
  const shareOf = (count: number, { group }: Field) => Math.ceil(count / (groups.get(group)?.length ?? 1));
  const unused = new Map<string, readonly string[]>();
  const change = ({ name, labels, group }: Field): Changes => {
    const remaining = unused.get(group)?.filter((label) => labels.includes(label)) ?? [];
    const [label = "", ...rest] = remaining.length > 0 ? remaining : shuffled(labels, random);
    unused.set(group, rest);
    return { [name]: label };
  };
  const casesOf = (subject: RequestUnderTest): Case[] => {
    const { name: request, key } = subject;
    const fields = fieldsOf(subject);
    const fieldCases = fields.flatMap((field) =>
      times(Math.min(shareOf(field.labels.length, field), counts.perField), () => ({
        request,
        key,
        changes: change(field),
      })),
    );
    // Every request has `Host`, but only one has a CORS rule, so fields specific to a request are picked more often.
    const weighted = fields.flatMap((field) => times(shareOf(20, field), () => field));
    const any = (): Changes => {
      const field = pick(weighted, random);
      if (random() > 1 / 3) return change(field);
      // A value that is cheap once may be expensive in each of many copies of the enclosing field.
      const copies = fields
        .filter(({ name }) => field.name.startsWith(`${name}.`))
        .flatMap(({ name, labels }) =>
          labels.filter((label) => label.endsWith("copies")).map((label) => ({ [name]: label })),
        );
      const second = copies.length > 0 ? pick(copies, random) : change(pick(weighted, random));
      return { ...change(field), ...second };
    };
    const keyCases = keyKinds.flatMap((kind) => times(counts.perKey, () => ({ request, key: kind, changes: any() })));
    return [...fieldCases, ...keyCases];
  };
  return new Map(subjects.map((subject) => [subject, casesOf(subject)]));
}

function times<T>(length: number, make: () => T): T[] {
  return Array.from({ length }, make);
}
