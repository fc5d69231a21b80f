/** Tests that every link from the console to the manual leads to a page that the node serves, and to a heading there. */

import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { consequenceTexts } from "../../client/display/consequences/texts.ts";
import { featureTexts } from "../../client/display/problems/texts.ts";
import { causePages, consequencePages, manualAddress, messageParts } from "../../console/state/manual-links.ts";
import { manualPages } from "../../scripts/manual-pages.ts";

const root = join(import.meta.dirname, "../..");
const pages = manualPages(root);

function isBroken(address: string): boolean {
  const [file = "", anchor] = address.split("#");
  const html = pages.get(file);
  return html === undefined || (anchor !== undefined && !html.includes(` id="${anchor}"`));
}

const brokenOf = (references: readonly string[]) => references.filter((each) => isBroken(manualAddress(each)));
const referencesIn = (message: string) => messageParts(message).flatMap(({ reference }) => reference ?? []);

test("Manual links: a message keeps its text, and names a heading by its anchor or its title", () => {
  const message =
    'See docs/problems.md#disk-full, "Merge stores" in docs/how-to/recovery.md or “A lost key”, em docs/how-to/encryption.md. ' +
    "The file docs/plan.md is lost.";
  assert.deepEqual(referencesIn(message), [
    "docs/problems.md#disk-full",
    "docs/how-to/recovery.md#merge-stores",
    "docs/how-to/encryption.md#a-lost-key",
  ]);
  assert.equal(
    messageParts(message)
      .map(({ text }) => text)
      .join(""),
    message,
  );
});

test("Manual links: every page and heading that a message names exists", () => {
  const references = globSync("{node,client,console/text}/**/*.ts", { cwd: root }).flatMap((path) =>
    referencesIn(readFileSync(join(root, path), "utf8")),
  );
  assert.ok(references.includes("docs/how-to/standby.md#the-way-back"));
  assert.deepEqual(brokenOf(references), []);
});

test("Manual links: every problem and consequence has a section, and the section of each cause exists", () => {
  const problems = featureTexts.flatMap(({ en }) => Object.keys(en.problems)).map((code) => `docs/problems.md#${code}`);
  assert.deepEqual(brokenOf([...problems, ...Object.values({ ...causePages, ...consequencePages })]), []);
  const codes = consequenceTexts.flatMap(({ en }) => Object.keys(en));
  assert.deepEqual(Object.keys(consequencePages).sort(), codes.sort());
});

test("Manual links: the links between the served pages work", () => {
  const addresses = [...pages].flatMap(([file, html]) =>
    [...html.matchAll(/<a href="(?!\w+:)([^"]*)"/g)].map(([, href = ""]) =>
      href.startsWith("#") ? file + href : href,
    ),
  );
  assert.ok(addresses.includes("manual.how-to.recovery.html#restore-the-cluster"));
  assert.deepEqual(addresses.filter(isBroken), []);
});
