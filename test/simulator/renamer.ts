import { parseFileName } from "../../node/catalog/model/names.ts";
import { bytesOf, type Credentials, isValueOf } from "./client.ts";
import { SeededChance } from "./seeded-chance.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";
import { must } from "./violation.ts";
import type { World } from "./world.ts";

const folder = "renamed/";
const places = ["a", "b", "c"].map((name) => parseFileName(`${folder}${name}`));

/** Gives one file another name again and again: once it was deposited, it is there at every moment, under one of them. */
export async function renameAgain(
  world: World,
  credentials: Credentials,
  value: string,
  isOver: () => boolean,
): Promise<void> {
  const random = new SeededChance(world.plan.seed, "renamer");
  const [first] = places;
  if (first === undefined) return;
  const client = new SimulatedClient(world, random, credentials);
  const deposit = () => client.deposit({ name: first, bytes: bytesOf(value) });
  let deposited = await deposit();
  for (; deposited.type === "not-sent" && !isOver(); deposited = await deposit())
    await world.timeline.pause(random.between(100, 1000));
  // One that is still on its way might bring the file a second time.
  if (deposited.type !== "done") return;
  while (!isOver()) {
    await world.timeline.pause(random.skewed(500));
    const inFolder = { prefix: folder, delimiter: undefined, after: undefined, limit: 10 };
    const seen = await client.ask((service, grant) => service.list({ grant, ...inFolder }));
    if (seen.type !== "done") continue;
    const { records } = seen.value;
    const [file, ...others] = records;
    const isThere = file !== undefined && others.length === 0 && isValueOf(value, file.blob);
    must(
      "Renamed",
      isThere,
      () => `a file that was renamed is there as ${records.map(({ name }) => name).join() || "nothing"}`,
    );
    if (file === undefined) return;
    const newName = random.pick(places);
    const change = { name: file.name, newName, metadata: {}, preconditions: noPreconditions };
    const renamed = await client.ask((service, grant) => service.edit({ grant, ...change }));
    if (renamed.type === "done" && newName !== file.name) world.coverage.count("files renamed");
  }
}
