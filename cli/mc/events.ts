/** `mc event`. S3 can only replace all subscriptions of a bucket, so a change reads them and writes them back. */

import { isDeepStrictEqual } from "node:util";
import { s3Codecs } from "../../node/server/server.ts";
import { bucketOf } from "./aliases.ts";
import { type Call, type McCommands, McError } from "./command.ts";
import { callS3, readXml } from "./requests.ts";

/** The fields of `mc event ls --json`. */
interface Subscription {
  readonly id: string;
  readonly event: readonly string[];
  readonly prefix: string;
  readonly suffix: string;
  readonly arn: string;
}

const events = new Map([
  ["put", "s3:ObjectCreated:*"],
  ["delete", "s3:ObjectRemoved:*"],
]);
const filterFlags = { event: { type: "string" }, prefix: { type: "string" }, suffix: { type: "string" } } as const;

export const eventCommands: McCommands = {
  "event add": {
    usage: "ALIAS/BUCKET ARN",
    flags: { ...filterFlags, "ignore-existing": { type: "boolean", short: "p" } },
    async run(call) {
      const [wanted, present] = [wantedBy(call), await read(call)];
      const { arn, prefix, suffix } = wanted;
      if (!present.some((each) => isSame(each, wanted))) await write(call, [...present, wanted]);
      else if (!call.isSet("ignore-existing")) throw new McError("the bucket has this subscription: -p accepts that");
      if (askedWords(call).includes("get"))
        call.warn(`reads have no events, so this subscribes to ${eventWords(call).join(" and ")}`);
      call.print(`Successfully added ${arn}`, { arn, event: eventWords(call), prefix, suffix });
    },
  },
  "event ls": {
    usage: "ALIAS/BUCKET [ARN]",
    async run(call) {
      const [, wanted] = call.operands;
      for (const each of await read(call)) {
        const { arn, event, prefix, suffix } = each;
        const filter = `${prefix && `prefix="${prefix}"`}${suffix && `suffix="${suffix}"`}`;
        if (wanted === undefined || targetOf(wanted) === targetOf(arn))
          call.print(`${arn}   ${event.join(",")}   Filter: ${filter}`, each);
      }
    },
  },
  "event rm": {
    usage: "ALIAS/BUCKET [ARN]",
    flags: { ...filterFlags, force: { type: "boolean" } },
    async run(call) {
      const wanted = wantedBy(call);
      const { arn } = wanted;
      if (arn === "" && (!call.isSet("force") || Object.keys(filterFlags).some(call.isSet)))
        throw new McError("give the subscription's ARN, or only --force to remove all subscriptions");
      const present = await read(call);
      const kept = arn === "" ? [] : present.filter((each) => !isSame(each, wanted));
      if (arn !== "" && kept.length === present.length)
        throw new McError("no subscription has this ARN, events, prefix and suffix: see mc event ls");
      await write(call, kept);
      call.print(`Successfully removed ${arn}`, { arn });
    },
  },
};

function askedWords(call: Call): readonly string[] {
  return (call.valueOf("event") ?? "put,delete,get").split(",");
}

/** Like the server, leaves out reads beside other events. */
function eventWords(call: Call): readonly string[] {
  const changes = askedWords(call).filter((word) => word !== "get");
  return changes.length > 0 ? changes : askedWords(call);
}

function wantedBy(call: Call): Subscription {
  const event = eventWords(call).map((word) => {
    const name = events.get(word);
    if (name === undefined) throw new McError(`there are no events for \`${word}\`: use --event put,delete`);
    return name;
  });
  const [prefix = "", suffix = ""] = ["prefix", "suffix"].map(call.valueOf);
  return { id: "", event, prefix, suffix, arn: call.operands[1] ?? "" };
}

/** The server answers with its own region, whichever was given. */
function targetOf(arn: string): string {
  return arn.split(":").toSpliced(3, 1).join(":");
}

function isSame(...pair: readonly [Subscription, Subscription]): boolean {
  const [one, other] = pair.map(({ arn, event, prefix, suffix }) => [targetOf(arn), new Set(event), prefix, suffix]);
  return isDeepStrictEqual(one, other);
}

async function read(call: Call): Promise<readonly Subscription[]> {
  const { childrenOf, textOf } = await s3Codecs();
  return childrenOf(await readXml(call, bucketOf(call), { notification: "" }), "QueueConfiguration").map((queue) => {
    const rules = childrenOf(queue, "Filter").flatMap(({ children }) => children.flatMap((key) => key.children));
    const valueOf = (name: string) =>
      textOf(
        rules.find((rule) => textOf(rule, "Name") === name),
        "Value",
      ) ?? "";
    const event = childrenOf(queue, "Event").map(({ text }) => text);
    const [id = "", arn = ""] = [textOf(queue, "Id"), textOf(queue, "Queue")];
    return { id, event, prefix: valueOf("prefix"), suffix: valueOf("suffix"), arn };
  });
}

async function write(call: Call, subscriptions: readonly Subscription[]): Promise<void> {
  const { escapeXml } = await s3Codecs();
  const leaf = (name: string, text: string) => `<${name}>${escapeXml(text)}</${name}>`;
  const queues = subscriptions.map(({ id, event, prefix, suffix, arn }) => {
    const rules = Object.entries({ prefix, suffix }).map(
      ([name, value]) => value && `<FilterRule>${leaf("Name", name)}${leaf("Value", value)}</FilterRule>`,
    );
    const leaves = [leaf("Id", id), leaf("Queue", arn), ...event.map((name) => leaf("Event", name))];
    return `<QueueConfiguration>${leaves.join("")}<Filter><S3Key>${rules.join("")}</S3Key></Filter></QueueConfiguration>`;
  });
  const body = `<NotificationConfiguration>${queues.join("")}</NotificationConfiguration>`;
  await callS3(call, bucketOf(call), { method: "PUT", query: { notification: "" }, body });
}
