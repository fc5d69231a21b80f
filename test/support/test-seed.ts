/** The seed of the tests' random choices. It is the same in every run, unless DEPOSITO_TEST_SEED gives another. */
export const testSeed: number = Number(process.env["DEPOSITO_TEST_SEED"] ?? 1);
