import { test } from "node:test";
import { runnableBlocksOf } from "../../manual/script.ts";
import { buildRelease, lastRelease as release, skipWithout } from "../builds.ts";
import { compareCommands } from "./compare.ts";
import { commandsInProse } from "./prose.ts";

/** These need no setup, so they can share one server. */
const files = ["docs/command-line.md", "docs/rules.md"];

test(`The everyday commands of the manual of ${release} still work`, { skip: skipWithout(release) }, async (t) => {
  const { root } = buildRelease(release);
  const blocks = files.flatMap((file) => runnableBlocksOf(root, file, {}));
  await compareCommands(t, release, {}, [...blocks, commandsInProse[release]]);
});
