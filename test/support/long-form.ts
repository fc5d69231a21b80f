/** Whether each test plays all its examples, as `npm run test:all` lets it; every `npm test` plays a few of them. */
export const isLongForm = process.env["DEPOSITO_TEST_LONG"] === "1";

/** How many examples a test plays. A file that asks for this belongs to the tests that take long, too. */
export function examples(shortCount: number, longCount: number): number {
  return isLongForm ? longCount : shortCount;
}
