/** The kinds of parameter that a route's path can have, each with its OpenAPI schema and its parser. */

import type { z } from "zod";
import { parseFileName } from "../../catalog/model/names.ts";
import { percentDecode } from "../request-target.ts";
import { fileNameParameter } from "./openapi/common-schemas.ts";

export interface PathParameter<Fields> {
  /** Only documents the parameter: `parse` validates it, because each kind of name has its own refusal. */
  readonly schema: z.ZodType;
  /** Turns the percent-encoded text into fields of the handler's argument. */
  readonly parse: (encoded: string) => Fields;
}

/** A trailing `{name}`, which may contain slashes. `parse` gets it decoded; a bad encoding is `invalid-name`. */
export function restOfPath<Fields>(schema: z.ZodType, parse: (text: string) => Fields): PathParameter<Fields> {
  return { schema, parse: (encoded) => parse(percentDecode(encoded, "invalid-name")) };
}

/** One segment, such as `{id}`. `parse` gets it decoded; a bad encoding is `invalid-request`. */
export function pathSegment<Fields>(schema: z.ZodType, parse: (text: string) => Fields): PathParameter<Fields> {
  return { schema, parse: (encoded) => parse(percentDecode(encoded, "invalid-request")) };
}

export const fileParameter = restOfPath(fileNameParameter.shape.name, (text) => ({ name: parseFileName(text) }));
