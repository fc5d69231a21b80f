/** Parses the numbers of a lifecycle rule, and builds the errors for invalid rules. */

import { S3Error } from "../errors.ts";

/** Parses the child `name` of the element `parent`. @throws {S3Error} `MalformedXML`, `InvalidArgument` */
export function parseInteger<Name extends string>(
  parent: string,
  element: Partial<Record<NoInfer<Name>, string>>,
  name: Name,
  min: number,
  max: number,
): number {
  const text = element[name]?.trim() ?? "";
  if (!/^(?!-0)-?\d{1,19}$/.test(text)) throw malformed(`${parent} needs ${name} as an integer`);
  const value = Number(text);
  if (value >= min && value <= max) return value;
  throw invalid(`'${name}' for ${parent} must be from ${min} to ${max}`);
}

export function malformed(reason: string): S3Error {
  return new S3Error("MalformedXML", `invalid lifecycle configuration: ${reason}`);
}

export function invalid(reason: string): S3Error {
  return new S3Error("InvalidArgument", reason);
}
