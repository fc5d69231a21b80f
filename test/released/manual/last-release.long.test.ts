import { test } from "node:test";
import { runnableBlocksOf } from "../../manual/script.ts";
import { buildRelease, lastRelease as release, skipWithout } from "../builds.ts";
import { compareCommands } from "./compare.ts";
import { pagesOf } from "./pages.ts";
import { commandsInProse } from "./prose.ts";

/** These can share the three nodes that the first page starts. */
const files = ["docs/reference/command-line.md", "docs/reference/rules.md"] as const;

test(`The everyday commands of the manual of ${release} still work`, { skip: skipWithout(release) }, async (t) => {
  const { root } = buildRelease(release);
  const blocks = files.flatMap((file) => runnableBlocksOf(root, file, {}));
  const pages = await pagesOf(release);
  await compareCommands(t, release, { ...pages[files[0]], after: {} }, [...blocks, commandsInProse]);
});
