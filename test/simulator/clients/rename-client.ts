/** A client that keeps renaming one file. Once deposited, the file must exist under exactly one name at all times. */

import { parseFileName } from "../../../node/catalog/model/names.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { bytesOf, type Credentials, isValueOf } from "./call-node.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";

const folder = "renamed/";
const names = ["a", "b", "c"].map((name) => parseFileName(`${folder}${name}`));

export async function runRenameClient(
  world: World,
  credentials: Credentials,
  value: string,
  isDone: () => boolean,
): Promise<void> {
  const random = new SeededRandom(world.plan.seed, "renamer");
  const [first] = names;
  if (first === undefined) return;
  const client = new SimulatedClient(world, random, credentials);
  const deposit = () => client.deposit({ name: first, bytes: bytesOf(value) });
  let deposited = await deposit();
  for (; deposited.type === "not-sent" && !isDone(); deposited = await deposit())
    await world.timeline.sleep(random.between(100, 1000));
  // A deposit that is still in flight might create the file a second time.
  if (deposited.type !== "done") return;
  while (!isDone()) {
    await world.timeline.sleep(random.skewed(500));
    const inFolder = { prefix: folder, delimiter: undefined, after: undefined, limit: 10 };
    const seen = await client.call((service, grant) => service.list({ grant, ...inFolder }));
    if (seen.type !== "done") continue;
    const { records } = seen.value;
    const [file, ...others] = records;
    const exists = file !== undefined && others.length === 0 && isValueOf(value, file.blob);
    assertCheck(
      "Renamed",
      exists,
      () => `the renamed file is listed as ${records.map(({ name }) => name).join() || "nothing"}`,
    );
    if (file === undefined) return;
    const newName = random.pick(names);
    const change = { name: file.name, newName, metadata: {}, preconditions: noPreconditions };
    const renamed = await client.call((service, grant) => service.edit({ grant, ...change }));
    if (renamed.type === "done" && newName !== file.name) world.coverage.count("files renamed");
  }
}
