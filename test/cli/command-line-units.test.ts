import assert from "node:assert/strict";
import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { findLocalFiles } from "../../cli/fs/local-files.ts";
import { parseTypedPath } from "../../cli/menu/actions.ts";
import { parseEntityTag } from "../../cli/options/common-options.ts";
import { ProgressTracker, TransferMeter } from "../../cli/output/progress.ts";
import { parseEndpoints } from "../../cli/profile/parse-endpoints.ts";
import { Profiles } from "../../cli/profile/profiles.ts";
import { resolveProfile } from "../../cli/profile/resolve-profile.ts";
import { UnreachableNodes } from "../../cli/profile/unreachable-nodes.ts";
import { english } from "../../cli/texts/english.ts";
import { textsFor } from "../../cli/texts/texts.ts";
import { durationText, truncateStart } from "../../client/display/format.ts";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { sizeText } from "../../client/display/sizes.ts";
import { parseSize } from "../../client/display/typed-size.ts";
import { temporaryFolder } from "../support/serve.ts";

describe("Command line: unit tests", () => {
  test("sizes and durations use human-readable units", () => {
    const sizes = [0, 1023, 1024, 48_213, 150 * 1024 ** 2, 1024 ** 4].map((bytes) => sizeText(bytes, "en"));
    assert.deepEqual(sizes, ["0 B", "1,023 B", "1.0 KiB", "47.1 KiB", "150 MiB", "1.0 TiB"]);
    assert.equal(sizeText(48_213, "pt"), "47,1 KiB");
    const inLocales = ["pt", "pt-PT", "en-GB"].map((locale) => `${sizeText(1023, locale)} ${sizeText(1280, locale)}`);
    assert.deepEqual(inLocales, ["1.023 B 1,3 KiB", "1023 B 1,3 KiB", "1,023 B 1.3 KiB"]);
    assert.deepEqual([0.2, 59, 187, 8100].map(durationText), ["1 s", "59 s", "3:07 min", "2:15 h"]);
    assert.deepEqual(
      ["4096", "4K", "64KiB", "1.5 MiB", "1 GB"].map((text) => parseSize(text)),
      [4096, 4096, 2 ** 16, 1_572_864, 2 ** 30],
    );
    assert.deepEqual(
      ["12 X", "", "-1"].map((text) => parseSize(text)),
      [undefined, undefined, undefined],
    );
    assert.deepEqual(
      [truncateStart("2026/cat.jpg", 12), truncateStart("2026/cat.jpg", 8)],
      ["2026/cat.jpg", "…cat.jpg"],
    );
  });

  test("the transfer rate covers the last few seconds and determines the remaining time", () => {
    let nowMs = 0;
    const meter = new TransferMeter(() => nowMs);
    const pass = (ms: number, bytes: number) => {
      nowMs += ms;
      meter.add(bytes);
    };
    meter.add(0);
    for (let second = 0; second < 20; second++) pass(1000, 10);
    assert.deepEqual(meter.read(1000), { bytes: 200, bytesPerSecond: 10, remainingSeconds: 80 });
    for (let second = 0; second < 10; second++) pass(1000, 100);
    assert.equal(meter.read(2200).bytesPerSecond, 100, "old samples are ignored");
    assert.equal(meter.read(2200).remainingSeconds, 10);
    for (let second = 0; second < 10; second++) pass(1000, 0);
    assert.deepEqual(meter.read(2200), { bytes: 1200, bytesPerSecond: 0, remainingSeconds: undefined });
  });

  test("progress names a single file, counts several files, and shows the phase that follows the transfer", () => {
    const one = new ProgressTracker({ files: 1, totalBytes: 100, texts: english });
    const transfer = one.start("cat.jpg");
    transfer.update(50);
    assert.deepEqual([one.title, one.fraction, one.details], ["cat.jpg", 0.5, "50 B / 100 B"]);
    transfer.phase(english.progress.replicating(2, 3));
    assert.equal(one.details, "replicating 2/3");
    transfer.update(0);
    assert.deepEqual([one.fraction, one.details], [0, "0 B / 100 B"], "a retried deposit restarts from 0");

    const many = new ProgressTracker({ files: 2, totalBytes: undefined, texts: english });
    many.start("a").end();
    many.start("b").update(10);
    assert.deepEqual([many.title, many.fraction, many.details], ["1/2 files", 0.5, "10 B"]);
  });

  test("the first locale variable that is set selects the language", () => {
    const languageOf = (environment: NodeJS.ProcessEnv) => textsFor(environment).locale;
    assert.equal(languageOf({ LANG: "pt_BR.UTF-8" }), "pt");
    assert.equal(languageOf({ LC_ALL: "", LC_MESSAGES: "pt_PT", LANG: "en_US" }), "pt");
    assert.equal(languageOf({ LC_ALL: "C", LANG: "pt_BR.UTF-8" }), "en");
    assert.equal(languageOf({ LANG: "de_DE.UTF-8" }), "en");
  });

  test("addresses are accepted in their usual forms, and invalid ones are refused with an example", () => {
    assert.deepEqual(parseEndpoints("localhost:4001, https://depot.example/,http://[::1]:4001"), [
      "http://localhost:4001",
      "https://depot.example",
      "http://[::1]:4001",
    ]);
    for (const text of [
      "",
      "http://",
      "http://a:b@host",
      "http://host/?x=1",
      "a b:c",
      "4001",
      "4001:4001",
      "http://4001/",
      "ftp://host",
    ])
      assert.throws(
        () => parseEndpoints(text),
        { exitReason: "usage", hint: /http:\/\/(127\.0\.0\.1:4001|HOST:PORT)/ },
        text,
      );
    const nothing = new Profiles({ DEPOSITO_PROFILES: "/nowhere" });
    assert.throws(
      () => resolveProfile({ endpoint: "" }, {}, nothing, english),
      { exitReason: "usage" },
      "as when the value comes from an empty variable",
    );
  });

  test("a profile that is displaced by another client keeps its secret and overwrites no other profile", (t) => {
    const profiles = new Profiles({ DEPOSITO_PROFILES: join(temporaryFolder(t), "profiles.json") });
    const of = (clientId: string, secret: string) => ({ endpoints: ["http://a"], clientId, secret });
    profiles.save("default", of("1", "old"), true);
    profiles.save("client-1", of("1", "renewed there"), false);
    assert.deepEqual(profiles.save("default", of("2", "s2"), true), { clientId: "1", name: "client-1-2" });
    assert.deepEqual(profiles.save("client-1", of("3", "s3"), true), { clientId: "1", name: "client-1-3" });
    assert.deepEqual(profiles.secretsOf("1", ["http://a"]).toSorted(), ["old", "renewed there"]);
    profiles.save("default", of("1", "old"), true);
    assert.equal(
      profiles.save("default", of("2", "s2"), true)?.name,
      "client-1-2",
      "an identical profile is not saved twice",
    );
  });

  test("profiles are saved in an owner-only file, and the first stays current until another is selected", (t) => {
    const file = join(temporaryFolder(t), "deep", "profiles.json");
    const profiles = new Profiles({ DEPOSITO_PROFILES: file });
    assert.deepEqual([profiles.names, profiles.current], [[], undefined]);
    profiles.save("home", { endpoints: ["http://a"], clientId: "1", secret: "s1" }, false);
    profiles.save("work", { endpoints: ["http://b"], clientId: "2", secret: "s2" }, false);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    assert.deepEqual([profiles.names, profiles.current], [["home", "work"], "home"]);
    profiles.use("work");
    assert.deepEqual(profiles.secretsOf("1", ["http://a"]), ["s1"]);
    profiles.remove("work");
    assert.deepEqual([profiles.names, profiles.current], [["home"], undefined]);
    assert.equal(profiles.find("toString"), undefined);
    t.mock.method(os, "homedir", () => assert.fail("uv_os_homedir returned ENOENT"));
    syncBuiltinESMExports();
    assert.equal(new Profiles({}).file, "/.config/deposito/profiles.json", "a container's user may have no home");
    t.mock.restoreAll();
    syncBuiltinESMExports();
    writeFileSync(file, "{");
    assert.throws(() => profiles.names, { exitReason: "usage", message: /is not JSON/ });
    const edited = (text: string) => {
      writeFileSync(file, text);
      return profiles.find("home")?.endpoints;
    };
    assert.deepEqual(edited('{ "profiles": { "home": { "endpoints": ["127.0.0.1:4001"] } } }'), [
      "http://127.0.0.1:4001",
    ]);
    for (const text of ["null", "[]", '{ "Profiles": {} }', '{ "profiles": [] }'])
      assert.throws(() => edited(text), { exitReason: "usage", message: /profiles must be an object/ }, text);
    for (const text of ['{ "profiles": { "home": null } }', '{ "profiles": { "home": { "endpoints": "a" } } }'])
      assert.throws(
        () => edited(text),
        { exitReason: "usage", message: /profiles\.home\.endpoints must be a list/ },
        text,
      );
  });

  test("a node that did not respond is tried last for ten minutes", (t) => {
    const folder = join(temporaryFolder(t), "new");
    let nowMs = 0;
    const after = (ms: number) => {
      nowMs += ms;
      return new UnreachableNodes(folder, () => nowMs).reachableFirst(["a", "b", "c"]);
    };
    assert.deepEqual(after(0), ["a", "b", "c"]);
    new UnreachableNodes(folder, () => nowMs).add("a");
    assert.deepEqual(after(60_000), ["b", "c", "a"]);
    new UnreachableNodes(folder, () => nowMs).add("b");
    assert.deepEqual(after(1), ["c", "a", "b"]);
    assert.deepEqual(after(560_000), ["a", "c", "b"]);
  });

  test("a file is named by its base name, a file in a folder by its relative path, and patterns are expanded", async (t) => {
    const folder = temporaryFolder(t);
    mkdirSync(join(folder, "photos", "2026"), { recursive: true });
    for (const name of ["photos/b.jpg", "photos/a.jpg", "photos/2026/c.png"]) writeFileSync(join(folder, name), name);
    const find = async (path: string, naming = {}) =>
      (await findLocalFiles([join(folder, path)], naming)).map(({ name }) => name);
    assert.deepEqual(await find("photos"), ["photos/2026/c.png", "photos/a.jpg", "photos/b.jpg"]);
    assert.deepEqual(await find("photos/"), await find("photos"));
    assert.deepEqual(
      (await findLocalFiles([`${folder}/photos/.`], {})).map(({ name }) => name),
      ["2026/c.png", "a.jpg", "b.jpg"],
    );
    assert.deepEqual(await find("photos/*.jpg", { prefix: "x/" }), ["x/a.jpg", "x/b.jpg"]);
    assert.deepEqual(await find("photos/a.jpg", { name: "cat" }), ["cat"]);
    await assert.rejects(find("photos", { name: "cat" }), { exitReason: "usage", hint: /--prefix/ });
    await assert.rejects(find("photos/*.gif"), { exitReason: "notFound" });
    await assert.rejects(find("nothing"), { code: "ENOENT" });
    const skipped: unknown[] = [];
    const onSkipped = (error: unknown) => skipped.push(error);
    const paths = ["nothing", "photos/a.jpg", "*.gif", "photos/b.jpg"].map((path) => join(folder, path));
    const others = await findLocalFiles(paths, {}, { onSkipped });
    assert.deepEqual(
      [others.map(({ name }) => name), skipped.length],
      [["a.jpg", "b.jpg"], 2],
      "the other files are still found",
    );
    await assert.rejects(findLocalFiles(paths.slice(0, 2), { name: "cat" }, { onSkipped }), { code: "ENOENT" });
  });

  test("the menu accepts a path that a terminal has quoted or escaped", (t) => {
    const folder = temporaryFolder(t);
    const names = ["My cat (1).jpg", "back\\slash"];
    for (const name of names) writeFileSync(join(folder, name), name);
    const [cat = "", slash] = names.map((name) => join(folder, name));
    const typed = [cat, ` '${cat}' `, `"${cat}"`, `${cat.replaceAll(/[ ()]/g, "\\$&")} `, `${slash}`];
    assert.deepEqual(typed.map(parseTypedPath), [cat, cat, cat, cat, slash]);
  });

  test("names are quoted for the shell, and entity tags are accepted with or without quotes", () => {
    const words = ["photos/2026/", "Fotos de família/", "it's & more", "$HOME", "Icon\r"].map(shellQuote);
    assert.deepEqual(words, ["photos/2026/", "'Fotos de família/'", "'it'\\''s & more'", "'$HOME'", "$'Icon\\u000d'"]);
    const tags = ["abc", '"abc"', 'W/"abc"', '"a", "b"', "*"].map(parseEntityTag);
    assert.deepEqual(tags, ['"abc"', '"abc"', 'W/"abc"', '"a", "b"', "*"]);
  });
});
