/** The value of a header field; Node's types allow a list, which it makes only of `Set-Cookie`. */
export function headerValue(value: string | string[] | undefined): string | undefined {
  return typeof value === "string" ? value : undefined;
}
