import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { examples } from "../support/long-form.ts";
import { seededRandom } from "../support/seeded-random.ts";
import { temporaryFolder } from "../support/serve.ts";
import { continueHistory } from "./support/continue-history.ts";
import { afterImport, betweenRuns, goingOn, unexplained } from "./support/differences.ts";
import { keyVariables } from "./support/encrypted-files.ts";
import { ImportingServer } from "./support/importing-server.ts";
import { lacks, startRealMinio } from "./support/real-minio.ts";
import { type Responses, recordResponses } from "./support/record-responses.ts";
import { historyVariables, writeHistory } from "./support/write-history.ts";

/** `DEPOSITO_IMPORT_SEEDS=3-10` runs other histories. Odd seeds use one disk, and even seeds four.
 * With the seeds 2, 3, 6, 7 and so on, MinIO has a key. */
const [firstSeed = 1, lastSeed = firstSeed] = (process.env["DEPOSITO_IMPORT_SEEDS"] ?? `1-${examples(2, 8)}`)
  .split("-")
  .map(Number);
const skip = lacks("minio", "mc");

/** The mode, the time and the content of everything in the directories, apart from `.deposito`. */
function fingerprint(directories: readonly string[]): ReadonlyMap<string, string> {
  const paths = directories.flatMap((directory) =>
    readdirSync(directory, { recursive: true, encoding: "utf8" })
      .filter((name) => !name.startsWith(".deposito"))
      .map((name) => join(directory, name)),
  );
  const describe = (path: string) => {
    const stats = statSync(path, { bigint: true });
    const digest = stats.isFile() ? createHash("sha256").update(readFileSync(path)).digest("hex") : "";
    return `${stats.mode} ${stats.uid} ${stats.mtimeNs} ${digest}`;
  };
  return new Map(paths.map((path) => [path, describe(path)]));
}

function bytesOfAllVersions(responses: Responses): number {
  return [...responses]
    .filter(([request]) => /^GET \S+\?versions=$/.test(request))
    .flatMap(([, fields]) => Object.entries(fields).filter(([field]) => field.endsWith("/Size")))
    .reduce((sum, [, size]) => sum + Number(size), 0);
}

function assertNone(differences: readonly string[]): void {
  assert.ok(differences.length === 0, `${differences.length} differences:\n${differences.slice(0, 40).join("\n")}`);
}

for (let seed = firstSeed; seed <= lastSeed; seed++) {
  const diskCount = seed % 2 === 1 ? 1 : 4;
  const hasKey = seed % 4 >= 2;
  const key = hasKey ? keyVariables : {};
  const title = `MinIO import: history ${seed} on ${diskCount === 1 ? "one disk" : "four disks"}${hasKey ? " with a key" : ""} gets MinIO's responses, although the import is killed, and goes on as in MinIO`;

  test(title, { skip }, async (t) => {
    const folder = temporaryFolder(t);
    const directories = Array.from({ length: diskCount }, (_, at) => join(folder, `disk${at + 1}`));
    const minio = await startRealMinio(t, directories, { ...historyVariables, ...key });
    const history = await writeHistory(minio, folder, seed, hasKey);
    const ofMinio = await recordResponses(minio.s3, history);
    await minio.stop();
    assert.deepEqual(
      [...ofMinio].filter(([, { status }]) => Number(status) >= 500),
      [],
      "MinIO itself has failed",
    );
    const files = fingerprint(directories);
    const isCompressed = (path: string) => path.endsWith("/xl.meta") && readFileSync(path).includes("compress/s2");
    assert.ok(files.keys().some(isCompressed), "MinIO has compressed nothing");

    const server = await ImportingServer.create(t, directories, key);
    const random = seededRandom(seed);
    // With several disks, each version gets two replicas.
    const allBytes = bytesOfAllVersions(ofMinio) * Math.min(2, diskCount);
    // The first kill hits the creation of the cluster, and the last one the settings and users.
    const killPoints = [
      1,
      ...[random(), random(), random()].toSorted((a, b) => a - b).map((share) => share * allBytes),
      allBytes,
    ];
    const interrupted: number[] = [];
    for (const storedBytes of killPoints) {
      await server.killAt(storedBytes);
      if (!server.isFinished) interrupted.push(Math.round((100 * server.storedBytes) / allBytes));
    }
    t.diagnostic(`${ofMinio.size} responses; unfinished imports were killed at ${interrupted.join(" %, ")} %`);
    assert.ok(interrupted.length > 0, "every kill came after the import");

    const [ofDeposito, laterOfDeposito] = await server.serve(
      async () => [await recordResponses(server.s3, history), await continueHistory(server.s3, history, seed)] as const,
    );
    assertNone(unexplained(ofMinio, ofDeposito, afterImport));

    assert.deepEqual(fingerprint(directories), files);
    const restarted = await startRealMinio(t, directories, { ...historyVariables, ...key });
    assertNone(unexplained(ofMinio, await recordResponses(restarted.s3, history), betweenRuns));
    // MinIO's files are as they were before the import, so both servers go on from the same state.
    const laterOfMinio = await continueHistory(restarted.s3, history, seed);
    await restarted.stop();
    const accepted = [...laterOfMinio.values()].filter(({ status }) => Number(status) < 300);
    t.diagnostic(`${laterOfMinio.size} further requests, of which MinIO accepted ${accepted.length}`);
    assertNone(unexplained(laterOfMinio, laterOfDeposito, goingOn));
  });
}
