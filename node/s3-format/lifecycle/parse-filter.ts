/** Parses what a lifecycle rule selects: a key prefix, and perhaps tags and sizes. */

import type { FilteredRule } from "../../catalog/tables/filtered-rules.ts";
import { checkTags } from "../object/attributes.ts";
import type { RuleElement } from "./document.ts";
import { invalid, malformed, parseInteger } from "./values.ts";

interface RuleFilter {
  readonly prefix: string;
  /** Undefined if the rule selects all objects with the prefix. */
  readonly conditions: Pick<FilteredRule, "tags" | "largerThanBytes" | "smallerThanBytes"> | undefined;
}

/**
 * S3 wants either a Filter or a Prefix. MinIO and its clients also write an empty Filter beside a Prefix, and neither
 * for the whole bucket. A misspelt filter cannot pass for none, because the document's shape refuses unknown elements.
 */
export function withOneFilter(rule: RuleElement): RuleElement {
  const { Filter = {}, ...rest } = rule;
  return rule.Prefix !== undefined && Object.keys(Filter).length === 0 ? rest : { ...rule, Filter };
}

/** @throws {S3Error} `MalformedXML`, `InvalidArgument`, `InvalidTag` */
export function parseFilter({ Prefix, Filter }: RuleElement): RuleFilter {
  if ((Prefix === undefined) === (Filter === undefined))
    throw malformed("a Rule must have either a Filter or a Prefix");
  if (Filter === undefined) return { prefix: Prefix ?? "", conditions: undefined };
  // MinIO writes an empty Prefix beside a size.
  if (Object.entries(Filter).filter(([name, value]) => name !== "Prefix" || value !== "").length > 1)
    throw malformed("a Filter must have only one condition; combine several with And");
  const all = Filter.And ?? { ...Filter, Tag: Filter.Tag && [Filter.Tag] };
  const tags = all.Tag?.map(({ Key: key = "", Value: value = "" }) => ({ key, value }));
  checkTags(tags?.map(({ key, value }) => [key, value]) ?? []);
  const size = (name: "ObjectSizeGreaterThan" | "ObjectSizeLessThan", min: number) =>
    all[name] === undefined ? undefined : parseInteger("Filter", all, name, min, Number.MAX_SAFE_INTEGER);
  const [largerThanBytes, smallerThanBytes] = [size("ObjectSizeGreaterThan", 0), size("ObjectSizeLessThan", 1)];
  if ((largerThanBytes ?? 0) >= (smallerThanBytes ?? Number.POSITIVE_INFINITY))
    throw invalid("ObjectSizeGreaterThan must be less than ObjectSizeLessThan");
  const hasConditions = (tags ?? largerThanBytes ?? smallerThanBytes) !== undefined;
  return {
    prefix: all.Prefix ?? "",
    conditions: hasConditions ? { tags, largerThanBytes, smallerThanBytes } : undefined,
  };
}
