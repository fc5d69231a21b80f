import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { suite, type TestContext, test } from "node:test";
import { type SetUp, setUps } from "./set-ups.ts";
import { send } from "./support/application.ts";
import { type Container, startContainer } from "./support/container.ts";
import { buildImage, defaultPath, findMc, type Image, whyNoImage } from "./support/image.ts";

// Each set-up starts the image as its compose file starts MinIO, and its application then stores and reads an object.

const skip = whyNoImage();
const mc = findMc();
let built: Promise<Image> | undefined;

void suite("Compose files for MinIO", { concurrency: 2 }, () => {
  for (const setUp of setUps) {
    const { name, needs } = setUp;
    const claim = needs === undefined ? "with only the image changed" : `after a change, because ${needs.because}`;
    test(`Compose: ${name} works ${claim}`, { skip }, async (t) => {
      built ??= buildImage();
      await run(t, await built, setUp);
    });
  }
});

test("Compose: a new container whose entry point makes the bucket's folder again has the objects", {
  skip,
}, async (t) => {
  built ??= buildImage();
  const { service, application } = setUps.find(({ name }) => name === "Langfuse") ?? assert.fail();
  const first = await startContainer(t, await built, service);
  await first.healthy();
  await send(first, application, { method: "PUT", path: "letter.txt", body: "a letter" });
  assert.match((await first.stop()).output, /API: http:\/\/localhost:9000/);

  const second = await startContainer(t, await built, service, { volumes: first.volumes });

  await second.healthy();
  assert.equal(await send(second, application, { path: "letter.txt" }), "a letter");
});

async function run(t: TestContext, image: Image, { service, job: original, application, needs }: SetUp): Promise<void> {
  const { job } = { job: original, ...needs };
  if (job !== undefined && mc === undefined) return t.skip("NOT RUN: there is no mc");
  if (needs?.refusal !== undefined) {
    const { code, output } = await (await startContainer(t, image, service)).exited();
    assert.match(output, needs.refusal);
    assert.notEqual(code, 0);
  }

  const mounts = mc === undefined ? [] : [{ source: mc, target: "/minio-client/mc" }];
  const aliases = [`${application.bucket}.minio`];
  const container = await startContainer(t, image, { ...service, ...needs?.service }, { mounts, aliases });
  await container.healthy();
  if (job !== undefined) {
    const withMc = { PATH: `/minio-client:${defaultPath}`, HOME: "/dev", MC_CONFIG_DIR: "/dev/mc" };
    const { code, output } = await container.job(job, withMc);
    assert.equal(code, 0, output);
  }
  await useBucket(container, application);

  const volume = container.volumes.at(-1)?.source ?? "";
  assert.ok(existsSync(join(volume, ".deposito")), "the data is in the service's volume");
  const { code, output } = await container.stop();
  assert.equal(code, 0, output);
}

async function useBucket(container: Container, application: SetUp["application"]): Promise<void> {
  const { bucket, createsBucket, publishes, isPublic = publishes !== undefined } = application;
  if (createsBucket === true) await send(container, application, { method: "PUT", path: "" });
  if (publishes !== undefined) {
    const Resource = publishes.map((pattern) => `arn:aws:s3:::${bucket}/${pattern}`);
    const Statement = [{ Effect: "Allow", Principal: { AWS: ["*"] }, Action: ["s3:GetObject"], Resource }];
    const body = JSON.stringify({ Version: "2012-10-17", Statement });
    await send(container, application, { method: "PUT", path: "?policy=", body }, 204);
  }
  const path = "user/pictures/letter.txt";
  await send(container, application, { method: "PUT", path, body: "a letter" });
  assert.equal(await send(container, application, { path }), "a letter");
  await send(container, application, { path, isAnonymous: true }, isPublic ? 200 : 403);
}
