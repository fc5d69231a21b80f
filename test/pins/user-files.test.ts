/** Pins what the command and the console save on a user's machine. */
import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type Alias, aliasFile, saveAliases, savedAliases } from "../../cli/mc/aliases.ts";
import type { Call } from "../../cli/mc/command.ts";
import { type Profile, Profiles } from "../../cli/profile/profiles.ts";
import { PausedUploads } from "../../cli/upload/paused-uploads.ts";
import { DepositoClient, type PausedUpload } from "../../client/index.ts";
import { ann, sha } from "../catalog/support/fixture.ts";
import { listenOnFreePort } from "../support/listen-on-free-port.ts";
import { Pins } from "./support/pins.ts";

const pins = new Pins("user-files");

function newFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "deposito-pins-"));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

const inOneLine = (file: string) => readFileSync(file, "utf8").replaceAll(/\n\s*/g, "");

test("Pins: the command's profiles", (t) => {
  const profiles = new Profiles({ DEPOSITO_PROFILES: join(newFolder(t), "profiles.json") });
  const profile: Profile = {
    endpoints: ["http://node.test:4001"],
    members: ["http://node.test:4002"],
    clientId: ann,
    secret: "secret",
    ca: "certificate",
    adminToken: "admin",
    isRoot: true,
    rotationKey: "key",
  };
  profiles.save("home", profile, true);

  pins.text("profiles", inOneLine(profiles.file));
  assert.deepEqual([profiles.current, profiles.find("home")], ["home", profile]);
});

test("Pins: the aliases that MinIO's client also reads", (t) => {
  const call = { configDir: newFolder(t) } as Call;
  const alias: Alias = { url: "http://node.test", accessKey: "id", secretKey: "secret", api: "s3v2", path: "on" };
  saveAliases(call, new Map([["home", alias]]));

  pins.text("aliases", inOneLine(aliasFile(call)));
  assert.deepEqual(savedAliases(call).get("home"), alias);
});

/** Starts an upload with every option that its `terms` contain, and aborts it once it is created. */
async function startedUpload(): Promise<PausedUpload> {
  const headers = { location: "/v1/uploads/u", connection: "close" };
  const port = await listenOnFreePort(createServer((_request, response) => response.writeHead(201, headers).end()));
  const client = new DepositoClient({ endpoints: [`http://127.0.0.1:${port}`], clientId: ann, secret: "secret" });
  const controller = new AbortController();
  let started: PausedUpload | undefined;
  await assert.rejects(
    client.put("b/c", Buffer.from("abc"), {
      resumable: true,
      replicas: 2,
      contentType: "text/plain",
      description: "text",
      sourceModifiedAt: "2026-01-01T00:00:00.000Z",
      sourceMode: "0644",
      ifMatch: '"t"',
      ifNoneMatch: "*",
      signal: controller.signal,
      onStarted(upload) {
        started = upload;
        controller.abort();
      },
      onPaused: () => undefined,
    }),
  );
  return started ?? assert.fail("no upload was started");
}

test("Pins: a paused upload, with the terms under which the library resumes it", async (t) => {
  const folder = newFolder(t);
  const upload: PausedUpload = { ...(await startedUpload()), begun: { count: 1, sha256: sha("a") } };
  new PausedUploads(folder, ann).save("b/c", { ...upload, identity: "1 2 3" });

  const [name = ""] = readdirSync(join(folder, "paused-uploads"));
  pins.text("paused upload", `${name} ${inOneLine(join(folder, "paused-uploads", name))}`);
  assert.deepEqual(new PausedUploads(folder, ann).take("b/c"), upload);
});

/** Gives the console's modules a page with this storage until the test ends. */
function usePage(t: TestContext, items: Map<string, string>): void {
  const globals = {
    location: { origin: "http://node.test", pathname: "/store/console" },
    document: { documentElement: { dataset: {} } },
    localStorage: { getItem: (name: string) => items.get(name) ?? null, setItem: items.set.bind(items) },
    addEventListener: () => undefined,
  };
  for (const [name, value] of Object.entries(globals)) {
    const before = Object.getOwnPropertyDescriptor(globalThis, name);
    Object.defineProperty(globalThis, name, { value, configurable: true });
    t.after(() =>
      before ? Object.defineProperty(globalThis, name, before) : Reflect.deleteProperty(globalThis, name),
    );
  }
}

/** The path is computed to hide the module from the type checker, which has no DOM types in this folder. */
const importState = (name: string) => import(`../../console/state/${name}.ts`);

test("Pins: the console's session and preferences in the browser's storage", async (t) => {
  usePage(t, new Map(Object.entries<string>(JSON.parse(pins.released("browser storage")))));

  const { session } = await importState("session");
  const { language, theme } = await importState("preferences");
  const { layout } = await importState("files/layout");

  assert.deepEqual(session.value, { client: { clientId: "ana", secret: "token" }, isRoot: true, adminToken: "admin" });
  assert.deepEqual([language.value, theme.value, layout.value], ["pt", "dark", "grid"]);
});
