/** Lets tests run more examples under `npm run soak` than under `npm test`. */

/** Whether tests run all of their examples instead of a few. */
export const isLongForm = process.env["DEPOSITO_TEST_LONG"] === "1";

/** How many examples a test runs. */
export function examples(shortCount: number, longCount: number): number {
  return isLongForm ? longCount : shortCount;
}
