import { z } from "zod";

/** A schema for text that one of the parsers of `ids.ts` accepts. */
export function idSchema<T>(parse: (text: string) => T | undefined) {
  return z.string().transform((text, context): T => {
    const value = parse(text);
    if (value !== undefined) return value;
    context.addIssue("not what it should be");
    return z.NEVER;
  });
}
