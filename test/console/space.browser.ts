/** Browser tests of the Buckets page and *Free space*. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../client/index.ts";
import { S3Port } from "../minio-import/support/s3-port.ts";
import { ConsoleUser, openBrowser } from "./support/console-user.ts";
import { root, startServer } from "./support/root-server.ts";

test("Console: Buckets shows what uses the space, and Free space deletes what it has shown", async (t) => {
  const [browser, { api, s3Port }] = await Promise.all([openBrowser(t), startServer(t)]);
  const as = { clientId: root.id, secret: root.secret };
  const client = new DepositoClient({ endpoints: [api], ...as });
  await client.rules.set({ folder: "", keepVersionsDays: 7 });
  for (const name of ["dumps", "gone", "empty"]) await client.createBucket(name);
  for (const name of ["dumps/db", "gone/a", "loose"])
    for (const byte of "abc") await client.put(name, byte.repeat(1 << 20));
  await client.remove("gone/a");
  await client.deleteBucket("gone");
  const s3 = new S3Port(s3Port);
  const id = /<UploadId>(.*?)</.exec((await s3.send("POST", "/dumps/big?uploads=", { as })).bytes.toString())?.[1];
  await s3.send("PUT", `/dumps/big?partNumber=1&uploadId=${id}`, { as, body: "p".repeat(1 << 20) });

  const user = await ConsoleUser.open(browser, api);
  const { page } = user;
  await user.signInAsClient(as);
  await user.goTo("Buckets");
  const row = (name: RegExp) => page.getByRole("row", { name }).waitFor();
  await row(
    /dumps.*Current files 1.0.MiB.*Earlier versions 2.0.MiB.*Unfinished uploads 1.0.MiB.*Private.*Not backed up/,
  );
  await row(/gone.*Deleted.*Earlier versions 3.0.MiB/);
  await row(/empty/);
  await page.getByText("Metadata", { exact: true }).waitFor();
  await user.assertAccessible();
  await user.screenshot("buckets");

  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Free space in Files outside buckets" }).click();
  await dialog.getByLabel("2 earlier versions").waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await page.getByRole("button", { name: "Free space in dumps/" }).click();
  await dialog.getByLabel("2 earlier versions").check();
  await dialog.getByLabel("1 unfinished upload").check();
  await user.assertAccessible();
  await user.screenshot("free-space");
  await client.put("dumps/db", "written after the preview");
  await dialog.getByRole("button", { name: "Delete permanently" }).click();
  await dialog.getByText(/Deleted 2 earlier versions.*1 came or changed after the preview/).waitFor();
  await dialog.getByText("Deleted 1 unfinished upload").waitFor();
  await dialog.getByRole("button", { name: "Close" }).click();
  await row(/dumps.*Earlier versions 1.0.MiB Private/);
  assert.deepEqual(
    (await client.space.read()).folders.map(({ earlier }) => earlier.files),
    [2, 1, 3],
  );
  user.assertNoErrors();

  await page.setViewportSize({ width: 390, height: 1100 });
  await page.emulateMedia({ colorScheme: "dark" });
  await page.evaluate(() => localStorage.setItem("deposito.language", "pt"));
  await page.reload();
  await page.getByRole("button", { name: "Liberar espaço em dumps/" }).waitFor();
  await user.screenshot("buckets-phone");
  await user.assertAccessible();
});
