/**
 * Narrows the value of a request header to a single string, for the S3 code that parses headers. Node's types also
 * allow an array, but Node produces one only for `Set-Cookie`.
 */
export function headerValue(value: string | string[] | undefined): string | undefined {
  return typeof value === "string" ? value : undefined;
}
