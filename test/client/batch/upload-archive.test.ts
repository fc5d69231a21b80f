import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";
import { startApi } from "../../api/support/running-api.ts";

interface Attributes {
  readonly sourceModifiedAt?: string | undefined;
  readonly sourceMode?: string | undefined;
}

test("Library: putMany stores each file's modification time and mode, as put does", async () => {
  const api = await startApi();
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${api.port}`], ...api.client });
  const cases: readonly Attributes[] = [
    { sourceModifiedAt: "2026-03-01T12:00:00.123Z", sourceMode: "0640" },
    { sourceModifiedAt: "2026-03-01T12:00:00.000Z", sourceMode: "0000" },
    { sourceModifiedAt: "1969-12-31T23:59:59.500Z", sourceMode: "0755" },
    { sourceModifiedAt: "2026-03-01T12:00:00.000Z" },
    { sourceMode: "0600" },
    {},
  ];
  const attributesOf = ({ sourceModifiedAt, sourceMode }: Attributes) => [sourceModifiedAt, sourceMode];
  for (const common of [{}, { sourceMode: "0444" }]) {
    const files = cases.map((each, at) => ({ ...each, name: `${at}`, source: `bytes of ${at} ${common.sourceMode}` }));
    for await (const result of client.putMany(files, common)) assert.ok("outcome" in result);
    const expected = cases.map((each) => attributesOf({ ...common, ...each }));
    assert.deepEqual((await Array.fromAsync(client.list())).map(attributesOf), expected);
  }
});
