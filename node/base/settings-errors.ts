/**
 * A zod error map for configuration and settings files: it states in plain words what a setting must be. Use it as
 * `schema.safeParse(value, { error: settingsErrorMap })`, and put the setting's path before each message.
 */

import { z } from "zod";

/** The message for a required setting that is absent. */
export const missingMessage = "missing";

/** A message that a schema sets itself takes precedence. No message includes the value, which may be a secret. */
export function settingsErrorMap(issue: z.core.$ZodRawIssue): string {
  if (issue.input === undefined) return missingMessage;
  switch (issue.code) {
    case "invalid_type": {
      const isInteger = issue.inst instanceof z.ZodNumber && issue.inst.isInt;
      return `must be ${typeNames[isInteger ? "int" : issue.expected] ?? "a value of another type"}`;
    }
    case "invalid_value":
      return `must be ${listAlternatives(issue.values)}`;
    case "too_small":
      if (issue.origin in sizeUnits && issue.minimum === 1 && issue.exact !== true) return "must not be empty";
      return describeBound(issue, issue.inclusive === false ? "greater than" : "at least", issue.minimum);
    case "too_big":
      return describeBound(issue, issue.inclusive === false ? "less than" : "at most", issue.maximum);
    case "not_multiple_of":
      return `must be a multiple of ${issue.divisor}`;
    case "invalid_format":
      return `must be ${formatNames[issue.format] ?? "in the documented format"}`;
    case "unrecognized_keys":
      return `must not contain ${listAlternatives(issue.keys)}`;
    case "invalid_key":
    case "invalid_element":
      return issue.issues.map(({ message }) => message).join(", and ");
    case "invalid_union":
    case "custom":
      return "must be one of the documented values";
  }
}

function describeBound(
  { origin, exact }: { readonly origin: string; readonly exact?: boolean | undefined },
  relation: string,
  bound: number | bigint,
): string {
  const amount = `${exact === true ? "exactly" : relation} ${bound}`;
  const units = sizeUnits[origin];
  return units === undefined ? `must be ${amount}` : `must have ${amount} ${units[bound === 1 ? 0 : 1]}`;
}

function listAlternatives(values: readonly unknown[]): string {
  return values.map((value) => JSON.stringify(value)).join(" or ");
}

const typeNames: Readonly<Record<string, string>> = {
  string: "a string in double quotes",
  number: "a number",
  int: "an integer",
  boolean: "true or false",
  array: "a list in square brackets",
  object: "an object in curly braces",
  record: "an object in curly braces",
};

const formatNames: Readonly<Record<string, string>> = {
  hostname: "a host name such as s3.example.org",
  url: "a URL such as https://example.org",
};

/** For the types whose bounds limit a length instead of a value. */
const sizeUnits: Readonly<Record<string, readonly [singular: string, plural: string]>> = {
  string: ["character", "characters"],
  array: ["entry", "entries"],
};
