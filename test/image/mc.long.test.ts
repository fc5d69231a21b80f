import assert from "node:assert/strict";
import { test } from "node:test";
import { lobeChat, setUps } from "./set-ups.ts";
import { send } from "./support/application.ts";
import { startContainer } from "./support/container.ts";
import { buildImage, type Image, whyNoImage } from "./support/image.ts";

// Init jobs run in this image too, since MinIO's image of `mc` is gone. The root file system here is read-only.

const skip = whyNoImage();
let built: Promise<Image> | undefined;
const theImage = () => (built ??= buildImage());

for (const { name, service, job: original, application, needs } of setUps) {
  const { job } = { job: original, ...needs };
  if (job === undefined) continue;
  test(`Image: its mc runs the init job of ${name} twice`, { skip }, async (t) => {
    const aliases = [`${application.bucket}.minio`];
    const container = await startContainer(t, await theImage(), { ...service, ...needs?.service }, { aliases });
    await container.healthy();

    for (const run of ["first", "second"]) {
      const { code, output } = await container.job(job, { HOME: "/dev" });
      assert.equal(code, 0, `${run} run: ${output}`);
    }

    if (application.createsBucket === true) await send(container, application, { method: "PUT", path: "" });
    await send(container, application, { method: "PUT", path: "letter.txt", body: "a letter" });
    await send(container, application, { path: "letter.txt", isAnonymous: true }, application.isPublic ? 200 : 403);
  });
}

test("Image: its mc makes LobeChat's bucket inside the server's container", { skip }, async (t) => {
  const { service, application } = lobeChat;
  // Docker's root file system is writable, and with it root's home.
  const environment = { ...service.environment, HOME: "/dev/shm" };
  const healthcheck = ["mc", "ls", "store/lobe"];
  const container = await startContainer(t, await theImage(), { ...service, environment, healthcheck });

  await container.healthy();

  await send(container, application, { method: "PUT", path: "letter.txt", body: "a letter" });
});

test("Image: a command for the image of MinIO's client runs mc", { skip }, async (t) => {
  const environment = { MC_HOST_s: "http://id:a-secret@minio:9000" };
  for (const command of [
    ["mc", "mb", "s"],
    ["mb", "s"],
    ["--insecure", "version", "enable", "s"],
  ]) {
    const { code, output } = await (await startContainer(t, await theImage(), { command, environment })).exited();
    assert.equal(code, 1, output);
    assert.match(output, /^mc: <ERROR> .*`s` is not a bucket: write ALIAS\/BUCKET\n$/);
  }
});

/** The calls that MinIO's Helm chart makes after each install and upgrade, with example values. */
const helmHooks = `set -e
  client="/usr/bin/mc --insecure --config-dir /dev/mc/"
  until $client alias set store http://minio:9000 root-user a-long-password; do sleep 1; done
  $client stat store/site >/dev/null 2>&1 || $client mb store/site
  $client version enable store/site
  $client anonymous set download store/site
  $client admin user info store ana >/dev/null 2>&1 || printf 'ana\\nher-password\\n' | $client admin user add store
  $client admin policy attach store readwrite --user=ana
  $client admin user svcacct info store app >/dev/null 2>&1 ||
    $client admin user svcacct add --access-key app --secret-key its-secret store ana`;

test("Image: its mc runs the Helm chart's hooks twice, and needs no home with MC_HOST_name", { skip }, async (t) => {
  const environment = { MINIO_ROOT_USER: "root-user", MINIO_ROOT_PASSWORD: "a-long-password" };
  const container = await startContainer(t, await theImage(), { environment, user: "1000:1000" });

  const [install, upgrade] = [await container.job(helmHooks), await container.job(helmHooks)];

  assert.deepEqual([install.code, upgrade.code], [0, 0], install.output + upgrade.output);
  assert.doesNotMatch(upgrade.output, /Bucket created|Added user|Access Key/);
  const application = { key: ["app", "its-secret"], bucket: "site" } as const;
  await send(container, application, { method: "PUT", path: "index.html", body: "a page" });
  assert.equal(await send(container, application, { path: "index.html", isAnonymous: true }), "a page");
  const saving = await container.exec("mc", "alias", "set", "store", "http://minio:9000", ...application.key);
  assert.deepEqual([saving.code, /cannot write .*MC_HOST_name/.test(saving.output)], [1, true], saving.output);
  const listing = await container.exec("env", "MC_HOST_s=http://app:its-secret@minio:9000", "mc", "ls", "s/site");
  assert.match(listing.output, /6B STANDARD index\.html\n$/);
});
