import assert from "node:assert/strict";
import { test } from "node:test";
import { maxWebhooks } from "../../../node/catalog/events/webhooks.ts";
import { bucket, importSettings, read, volumeOf } from "./system-volume.ts";

type Values = Readonly<Record<string, string>>;

const url = "http://127.0.0.1/hidden?key=hidden";
const usual = { enable: "on", endpoint: url, auth_token: "hidden", queue_limit: "0", client_cert: "" };

/** A bucket subscribes to the webhook `used`. */
function volumeWith(targets: Readonly<Record<string, Values>>, used = "app") {
  const entries = Object.entries(targets).map(([name, values]) => [
    name,
    Object.entries({ ...usual, ...values }).map(([key, value]) => ({ key, value })),
  ]);
  const NotificationConfigXML = `<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::${used}:webhook</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>`;
  const config = { notify_webhook: Object.fromEntries(entries) };
  return volumeOf({ "config/config.json": config }, bucket("photos", { NotificationConfigXML }));
}

test("Import: a stored webhook becomes one that the operator manages", async (t) => {
  const { service, reported } = await importSettings(t, volumeWith({ app: { queue_limit: "7" } }));
  const [{ name, hasToken, limit, isByConfig } = assert.fail("no webhook")] = await service.webhooks.list();
  assert.deepEqual([name, hasToken, limit, isByConfig], ["app", true, 7, false]);
  assert.deepEqual(reported, ["warning: webhook app at http://127.0.0.1"]);
});

test("Import: each stored value of a webhook is honoured or reported, and no report shows a secret", async () => {
  const cases: readonly (readonly [stored: Values, variables: Values, tokens: readonly string[], report: RegExp])[] = [
    [{}, { AUTH_TOKEN: "hidden too" }, ["hidden too"], /^warning: it gets/],
    [{ queue_dir: "/queue" }, {}, ["hidden"], /^warning: .*not those that still wait/],
    [{ enable: "off" }, {}, [], /^warning: it is switched off/],
    [{}, { ENABLE: "off" }, [], /^warning: it is switched off/],
    [{}, { ENABLE: "on", ENDPOINT: url, AUTH_TOKEN: "hidden" }, [], /^$/],
    [{}, { ENABLE: "on", ENDPOINT: url }, [], /^notification: .*Set MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_app,/],
    [{ enable: "off" }, { ENABLE: "on" }, [], /^notification: .*without the stored endpoint, auth_token/],
    [{ client_cert: "/hidden.pem" }, {}, [], /^notification: client_cert: .*no client certificate/],
    [{ queue_limit: "-1" }, {}, [], /^notification: queue_limit /],
    [{ auth_token: "hidden\n" }, {}, [], /^notification: auth_token /],
    [{ endpoint: "hidden" }, {}, [], /^notification: endpoint /],
    [{ endpoint: "http://me:hidden@127.0.0.1/" }, {}, [], /^notification: auth_token cannot be combined/],
  ];
  for (const [app, given, tokens, report] of cases) {
    const variables = Object.entries(given).map(([ending, value]) => [`MINIO_NOTIFY_WEBHOOK_${ending}_app`, value]);
    const { settings, problems } = await read(volumeWith({ app }), undefined, Object.fromEntries(variables));
    assert.match(problems.map(({ kind, reason }) => `${kind}: ${reason}`).join("\n"), report);
    assert.doesNotMatch(JSON.stringify(problems), /hidden/);
    assert.deepEqual(
      settings.webhooks.map(({ token }) => token),
      tokens,
    );
    assert.equal(settings.buckets[0]?.subscriptions?.length, 1);
  }
});

test("Import: stored webhooks leave room for those of variables, and losing an unused one stops nothing", async () => {
  const targets = Object.fromEntries(Array.from({ length: maxWebhooks }, (_, at) => [`app${at}`, {}]));
  const { settings, problems } = await read(volumeWith(targets, "app0"));
  assert.equal(settings.webhooks.length, maxWebhooks - 1);
  assert.deepEqual([problems.at(-1)?.kind, problems.at(-1)?.reason], ["warning", "a store has at most 32 webhooks"]);
});

test("Import: MinIO's empty default target does not hide that a subscription's variables are missing", async () => {
  const { reported } = await read(volumeWith({ _: { enable: "off", endpoint: "" } }, "_"));
  assert.deepEqual(reported, ["notification: subscription of bucket photos to arn:minio:sqs::_:webhook"]);
});
