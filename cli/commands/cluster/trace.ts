/** `deposito trace`: lists the recent failed requests of all nodes, or follows all requests (`--follow`). */

import { type Command, InvalidArgumentError } from "commander";
import { sleep } from "../../../client/base/abortable.ts";
import { parseGoDurationMs } from "../../../client/base/go-duration.ts";
import type { RequestFilter } from "../../../client/base/request-filter.ts";
import { timeWithSeconds } from "../../../client/display/format.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { LiveRequestsJson, RequestRecordJson } from "../../../client/wire/requests.ts";
import { clusterCommand } from "../../cluster-command.ts";
import type { Output } from "../../output/output.ts";
import type { CommonOptions, Session } from "../../session.ts";

interface TraceOptions extends CommonOptions, Omit<RequestFilter, "minDurationMs"> {
  readonly follow?: boolean;
  /** In milliseconds. */
  readonly minDuration?: number;
}

const pollMs = 250;

export function addTrace(program: Command): void {
  clusterCommand(
    program
      .command("trace")
      .summary("show why recent requests failed, or follow all requests")
      .description(
        "Lists the recent failed requests of all nodes with their reasons, the newest last, and exits with 6 if a node " +
          "does not respond. Operators see all requests, and a client's administrators see those of that client.\n" +
          "  deposito trace --caller app\n" +
          "  deposito trace --follow --min-duration 500ms",
      )
      .option("-f, --follow", "show requests as they end, the successful ones too, until Ctrl-C")
      .option("--errors", "only failed requests (the default without --follow)")
      .option("--bucket <name>", "only requests for this bucket", (name) => name.replace(/(?<=.)\/$/, ""))
      .option("--caller <name>", "only requests of this user, or of the key with this id")
      .option("--request-id <id>", "only the request with this id")
      .option("--min-duration <time>", "only requests that took at least this long, such as 500ms", parseDuration),
    {
      "--follow": "always",
      "--errors": "always",
      "--bucket": "always",
      "--caller": "always",
      "--request-id": "always",
      "--min-duration": "always",
    },
  ).run(
    (session, options: TraceOptions) => {
      const { errors, bucket, caller, requestId, minDuration: minDurationMs } = options;
      const filter = { errors, bucket, caller, requestId, minDurationMs };
      return options.follow === true ? follow(session, filter) : listFailures(session, filter);
    },
    ({ trace }) => ({ forbidden: trace.forbiddenHint }),
  );
}

function parseDuration(text: string): number {
  const durationMs = parseGoDurationMs(text);
  if (durationMs === undefined) throw new InvalidArgumentError("Write it as 500ms, 2s or 1m.");
  return durationMs;
}

async function listFailures(session: Session, filter: RequestFilter): Promise<void> {
  const { output, signal } = session;
  const { trace } = output.texts;
  const { failures, silentNodes } = await session.clusterView().recentFailures(filter, { signal });
  for (const failure of failures.toReversed()) {
    const repeats = failure.count > 1 ? [`  ${trace.repeated(failure.count, timeWithSeconds(failure.firstAt))}`] : [];
    output.result(failure, [...linesOf(failure, output), ...repeats]);
  }
  for (const node of silentNodes) warnOfSilence(node, output);
  if (silentNodes.length > 0) session.setExitReason("unavailable");
  else if (failures.length === 0) output.note(trace.none);
  if (failures.length === 0 && filter.caller !== undefined) output.note(trace.callerHint);
}

async function follow(session: Session, filter: RequestFilter): Promise<void> {
  const { output, signal } = session;
  const { trace } = output.texts;
  let previous: LiveRequestsJson | undefined;
  try {
    while (!output.isStdoutClosed) {
      const query = { ...filter, cursor: previous?.cursor };
      const page: LiveRequestsJson = await session.clusterView().liveRequests(query, { signal });
      const { requests, missed, silentNodes } = page;
      if (previous === undefined) output.note(trace.following);
      if (previous === undefined && filter.caller !== undefined) output.note(trace.callerHint);
      if (missed > 0) output.warning({ warning: "missedRequests", count: missed }, trace.missed(missed));
      for (const node of silentNodes) if (!previous?.silentNodes.includes(node)) warnOfSilence(node, output);
      for (const request of requests) output.result(request, linesOf(request, output));
      previous = page;
      await sleep(pollMs, signal);
    }
  } catch (error) {
    // Ctrl-C is the usual end.
    if (!signal.aborted) throw error;
  }
}

function warnOfSilence(node: string, output: Output): void {
  output.warning({ warning: "silentNode", node }, output.texts.trace.silent(node));
}

/** A successful request takes one line. A failure adds its reason and its origin. */
function linesOf(request: RequestRecordJson, output: Output): readonly string[] {
  const { at, api, method, operation, name, status, errorCode, reason, caller, address, node, requestId } = request;
  const { locale, trace } = output.texts;
  const why = [errorCode, reason].filter(Boolean).join(": ");
  const code = String(status || "---");
  const summary = [
    timeWithSeconds(at),
    output.styled(why === "" ? "green" : "red", code),
    api === "s3" ? operation : `${method} ${operation}`,
    name ?? "-",
    `${Math.round(request.durationMs)} ms`,
    `↑ ${sizeText(request.receivedBytes, locale)} ↓ ${sizeText(request.sentBytes, locale)}`,
  ].join("  ");
  if (why === "") return [`${summary}  ${caller ?? address}`];
  return [summary, `  ${why}`, `  ${output.styled("dim", trace.origin(caller, address, node, requestId))}`];
}
