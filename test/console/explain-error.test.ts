/** Tests what the console says about errors, without a browser. */

import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { DepositoProblem } from "../../client/index.ts";
import { problemCodes } from "../../node/api/http/problems/problems.ts";
import { FakePage } from "./support/fake-page.ts";

const problem = (slug: string, detail = "") => new DepositoProblem({ slug, status: 400, title: "Title", detail });

test("Console: errors", async (t) => {
  await FakePage.open();
  const { causePhrases, explainError } = await import("../../console/state/explain-error.ts");
  const { language } = await import("../../console/state/preferences.ts");
  const messageIn = (chosen: "en" | "pt", error: Error) => {
    language.value = chosen;
    return explainError(error).message;
  };

  await t.test("every code of the API and every cause has a text in each language, and none names a command", () => {
    const errors = [
      ...[...problemCodes, "unexpected-answer"].map((code) => problem(code)),
      ...Object.values(causePhrases).map((phrase) => problem("unknown", phrase)),
    ];
    for (const error of errors) {
      const label = `${error.slug} ${error.detail}`;
      for (const chosen of ["en", "pt"] as const) {
        assert.notEqual(messageIn(chosen, error), messageIn(chosen, problem("unknown")), `no text for ${label}`);
        assert.doesNotMatch(messageIn(chosen, error), /deposito [a-z]| --|\/v1\/|JSON/, label);
      }
      assert.notEqual(messageIn("en", error), messageIn("pt", error), label);
    }
  });

  await t.test("a bucket's quota is named, because emptying the trash would not help", () => {
    const error = problem("not-enough-space", "this would exceed the quota of the bucket team: delete some");
    assert.match(messageIn("en", error), /the bucket's quota/);
  });

  await t.test("the server still says the phrase by which each cause is known", () => {
    const folder = join(import.meta.dirname, "../../node");
    const sources = globSync("**/*.ts", { cwd: folder }).map((path) => readFileSync(join(folder, path), "utf8"));
    const unsaid = Object.values(causePhrases).filter((phrase) => !sources.some((source) => source.includes(phrase)));
    assert.deepEqual(unsaid, []);
  });

  await t.test("the node's own words are shown unasked only in English, and only if they are meant for people", () => {
    const isPlain = (detail: string) => explainError(problem("forbidden", detail)).isDetailPlain;
    language.value = "en";
    assert.equal(isPlain("another user or key has the name ana: choose another name"), true);
    for (const detail of ["run deposito node remove", "add it with --mirror", "'name': is empty", "see GET /v1/keys"])
      assert.equal(isPlain(detail), false, detail);
    language.value = "pt";
    assert.equal(isPlain("the current password is wrong"), false);
  });
});
