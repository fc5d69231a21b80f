/** `deposito webhook add|ls|rm|pause|resume|test`: manages the addresses to which the cluster sends events. */

import type { Command } from "commander";
import type { WebhookJson } from "../../../client/index.ts";
import { CommandError } from "../../errors/command-error.ts";
import { integerParser, withCommonOptions } from "../../options/common-options.ts";
import { readChosenSecret } from "../../options/secret-input.ts";
import type { Output } from "../../output/output.ts";
import { problemLines } from "../../output/problem-lines.ts";
import { webhookTable } from "../../output/webhook-table.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";

interface Options extends CommonOptions {
  readonly tokenFile?: string;
  readonly client?: string;
  readonly limit?: number;
  readonly discardBacklog?: true;
}

export function addWebhook(program: Command): void {
  const webhook = program.command("webhook").description("manage the webhooks that receive events");
  const command = (usage: string, summary: string, description: string) =>
    webhook.command(usage).summary(summary).description(description);
  withCommonOptions(
    command(
      "add <name> <url>",
      "add a webhook, or replace its definition",
      "Defines a webhook, and prints the ARN to which buckets subscribe. For an existing name it replaces the URL, the token and the limit, and keeps the backlog.",
    )
      .option("--token-file <file>", "read the bearer token from this file, or with - from standard input")
      .option("--client <id>", "the client whose buckets may subscribe (default: as before, or the root user's client)")
      .option("--limit <events>", "lose events once more than this many wait (default: 100000)", integerParser(1, 1e9)),
    { "--token-file": "always", "--client": "always", "--limit": "always" },
  ).action((name: string, url: string, options: Options) => inSession(options, (run) => add(run, name, url, options)));
  withCommonOptions(
    command("ls", "list the webhooks", "Lists each webhook's ARN and URL, its backlog, and its last error."),
  ).action((options: Options) => inSession(options, list));
  withCommonOptions(
    command("rm <name>", "remove a webhook", "Removes a webhook. Subscriptions to it stay, but yield no events.")
      .alias("remove")
      .option("--discard-backlog", "remove it although events still wait, which are then lost"),
    { "--discard-backlog": "always" },
  ).action(named(remove));
  withCommonOptions(
    command("pause <name>", "stop sending a webhook's events", "Its events are still collected, up to its limit."),
  ).action(named((session, name) => setPaused(session, name, true)));
  withCommonOptions(
    command(
      "resume <name>",
      "send a webhook's events again",
      "Ends a pause. A restored or copied cluster sends nothing until you run this.",
    ),
  ).action(named((session, name) => setPaused(session, name, false)));
  withCommonOptions(
    command("test <name>", "send a test event", "Sends a test event at once. Fails unless the target accepts it."),
  ).action(named(sendTest));
}

/** The action of a command about an existing webhook. */
function named(action: (session: Session, name: string, options: Options) => Promise<void>) {
  return (name: string, options: Options): Promise<void> =>
    inSession(options, (session) => action(session, name, options));
}

async function add(session: Session, name: string, url: string, { tokenFile, client, limit }: Options): Promise<void> {
  const { output, signal } = session;
  const texts = output.texts.webhooks;
  const token = tokenFile === undefined ? undefined : await readChosenSecret(session, tokenFile, texts.token);
  session.useHints({ "precondition-failed": texts.listHint });
  const added = await session.operator().webhooks.set(name, { url, token, clientId: client, limit }, { signal });
  output.result(added, await definitionTable([added], output));
  output.note(texts.subscribeHint(added.arn));
}

async function list(session: Session): Promise<void> {
  const { output, signal } = session;
  const webhooks = await session.operator().webhooks.list({ signal });
  if (webhooks.length === 0) output.note(output.texts.webhooks.none);
  else if (output.isJson) for (const webhook of webhooks) output.result(webhook, "");
  else {
    const status = await session.operator().cluster({ signal });
    const problems = status.problems.filter(({ code }) => code.startsWith("webhook-"));
    output.result(webhooks, [
      ...(await definitionTable(webhooks, output)),
      "",
      ...(await webhookTable(webhooks, output)),
      ...problems.flatMap((problem) => ["", ...problemLines(problem, output)]),
    ]);
  }
}

function definitionTable(webhooks: readonly WebhookJson[], output: Output): Promise<readonly string[]> {
  const { head, yes, byVariables, byCommand } = output.texts.webhooks;
  return output.table(
    head,
    webhooks.map(({ arn, url, hasToken, isByConfig }) => [
      arn,
      url,
      hasToken ? yes : "-",
      isByConfig ? byVariables : byCommand,
    ]),
  );
}

async function remove(session: Session, name: string, { discardBacklog }: Options): Promise<void> {
  const { output, signal } = session;
  session.useHints({ "precondition-failed": output.texts.webhooks.backlogHint });
  await session.operator().webhooks.remove(name, { discardBacklog, signal });
  output.result({ name, removed: true }, `${output.texts.outcomes.removed}  ${name}`);
}

async function setPaused(session: Session, name: string, paused: boolean): Promise<void> {
  const { output, signal } = session;
  await session.operator().webhooks[paused ? "pause" : "resume"](name, { signal });
  output.result({ name, paused }, `${output.texts.webhooks[paused ? "paused" : "resumed"]}  ${name}`);
}

async function sendTest(session: Session, name: string): Promise<void> {
  const { output, signal } = session;
  const { answered, refusedHint } = output.texts.webhooks;
  const { status, tookMs } = await session.operator().webhooks.test(name, { signal });
  if (status < 200 || status > 299) throw new CommandError("failed", answered(name, status, tookMs), refusedHint);
  output.result({ name, status, tookMs }, answered(name, status, tookMs));
}
