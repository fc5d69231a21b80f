/** Turns the id parsers of `ids.ts` into zod schemas, for validating ids in messages and stored JSON. */

import { z } from "zod";

/** Returns a schema that accepts the strings that `parse` accepts, and outputs the branded id. */
export function idSchema<T>(parse: (text: string) => T | undefined) {
  return z.string().transform((text, context): T => {
    const value = parse(text);
    if (value !== undefined) return value;
    context.addIssue("has an invalid format");
    return z.NEVER;
  });
}
