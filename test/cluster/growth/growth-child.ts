/** The steps of `growth.test.ts`, inside its namespaces. Prints what it measured, one line each. */

import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { inParallel } from "../../../cli/transfer/in-parallel.ts";
import { DepositoClient } from "../../../client/index.ts";
import { hangTimeoutMs } from "../../support/cluster-options.ts";
import { until } from "../../support/until.ts";
import { type Machine, Network } from "./machines.ts";

const [folder = "", main = "", filesText = ""] = process.argv.slice(2);
const files = Number(filesText);
const rootKey = { clientId: "admin", secret: "a chosen password" };
const concurrency = 32;

const network = new Network(folder, main);
const [first, second, third] = [await network.addMachine(1), await network.addMachine(2), await network.addMachine(3)];
const failedAttempts: string[] = [];
const clientOf = (...machines: readonly Machine[]) =>
  new DepositoClient({
    endpoints: machines.map(({ host }) => `http://${host}:9001`),
    ...rootKey,
    retry: { timeoutMs: hangTimeoutMs, onRetry: ({ error }) => void failedAttempts.push(error.message) },
  });
/** About 4 KiB, and 128 KiB for every hundredth file, which is too large for a segment. */
const contentOf = (number: number) => `file ${number}\n`.padEnd(16).repeat(number % 100 === 0 ? 8192 : 256);
const secondsOf = (ms: number) => `${(ms / 1000).toFixed(1)} s`;

async function timed(what: string, step: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await step();
  console.log(`${what}: ${secondsOf(performance.now() - startMs)}`);
}

const client = clientOf(first);
const acknowledged: number[] = [];
async function write(number: number, by = client): Promise<void> {
  await by.put(`drill/${number}`, contentOf(number));
  acknowledged.push(number);
}

const environment = { DEPOSITO_ROOT_USER: rootKey.clientId, DEPOSITO_ROOT_PASSWORD: rootKey.secret };
await timed("the first machine starts", () => first.start(`deposito server ${network.dataPath}`, environment));
await timed(`it stores ${files} files`, () => inParallel(Array(files).keys(), concurrency, write));
assert.equal((await client.cluster()).failureCost?.costsNothing, false);

let isWriting = true;
let slowestWriteMs = 0;
const writing = (async () => {
  for (let number = files; isWriting; number++) {
    const startMs = performance.now();
    await write(number);
    slowestWriteMs = Math.max(slowestWriteMs, performance.now() - startMs);
    await delay(20);
  }
})();

let usedLine = "";
await timed("from the first invitation until the status says that no failure costs anything", async () => {
  for (const machine of [second, third]) {
    const line = await first.run("deposito invite");
    assert.match(line, /^deposito server \S+ --join [\w-]+\n$/);
    await timed(`${machine.host} joins`, () => machine.start(line));
    usedLine = line;
  }
  const costsNothing = async () => (await client.cluster()).failureCost?.costsNothing === true;
  await until("no failure costs anything", costsNothing, { pollMs: 100, rethrows: true, timeoutMs: 2 * hangTimeoutMs });
});
isWriting = false;
await writing;
assert.deepEqual(failedAttempts, [], "no request was refused while the cluster grew");
console.log(`written meanwhile: ${acknowledged.length - files} files, the slowest in ${secondsOf(slowestWriteMs)}`);

const stranger = await network.addMachine(4);
await assert.rejects(stranger.run(usedLine), { code: 1, stderr: /^deposito: cannot join: .* already been used/m });
// No machine has this address, so the cluster's connection gets no answer, as with a firewall.
const unreachable = `${(await first.run("deposito invite")).trim()} --advertise 10.0.0.99`;
await assert.rejects(stranger.run(unreachable), { code: 1, stderr: /cannot reach this machine \(10\.0\.0\.99:19000/ });
assert.equal(await stranger.run(`ls -A ${network.dataPath}`), "");
assert.equal((await client.cluster()).nodes.length, 3);

first.switchOff();
const survivors = clientOf(second, third);
await timed("from switching off the first machine until a write succeeds", () => write(acknowledged.length, survivors));
await timed(`all ${acknowledged.length} files are read`, () =>
  inParallel(acknowledged, concurrency, async (number) => {
    assert.equal(await (await survivors.get(`drill/${number}`)).text(), contentOf(number));
  }),
);
// This is the first process of its namespace, so all others end with it.
process.exit(0);
