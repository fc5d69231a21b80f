/** Shows the cluster's problems: all of them on the Cluster page, and a banner above every other page. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { needsAttention } from "../../client/display/problem-list.ts";
import { problemText, stepText } from "../../client/display/problems/texts.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import type { HealthProblemJson } from "../../client/wire/health.ts";
import { ShellCommands } from "../access/shell-commands.tsx";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { LinkedMessage } from "../components/manual-link.tsx";
import { Time } from "../components/time.tsx";
import { refreshCluster } from "../state/cluster.ts";
import { language } from "../state/preferences.ts";
import { clusterLink, route } from "../state/route.ts";
import { operator } from "../state/session.ts";
import { trouble } from "../state/trouble.ts";
import { text } from "../text/text.ts";

export function Problems({ status }: { readonly status: ClusterStatusJson }) {
  const problems = status.problems;
  if (problems.length === 0) return null;
  return (
    <ol class="problems" aria-label={text.value.health.problems}>
      {problems.map((problem, rank) => (
        <Problem key={`${rank} ${problem.code}`} problem={problem} />
      ))}
    </ol>
  );
}

function Problem({ problem }: { readonly problem: HealthProblemJson }) {
  const { code, severity, since, steps } = problem;
  const labels = text.value.problemList;
  return (
    <li class={severity} data-problem={code}>
      <p class="problem-facts">
        <strong>{labels.severities[severity]}</strong>
        {since !== undefined && (
          <span>
            {labels.since} <Time at={since} />
          </span>
        )}
        <code>{code}</code>
      </p>
      <div class="problem-body">
        <h2>
          <LinkedMessage message={problemText(problem, language.value)} />
        </h2>
        {steps.length > 1 && <p class="dim">{labels.options}</p>}
        {steps.map((step) => (
          <div key={`${step.message} ${step.command}`}>
            <p>
              <LinkedMessage message={stepText(step, language.value)} />{" "}
              {!step.reversible && <strong>{labels.irreversible}</strong>}
            </p>
            {step.command !== undefined && <ShellCommands commands={step.command} label={step.command} />}
          </div>
        ))}
        {code === "remote-history-lost" && <AcknowledgeLoss remote={problem.subject} />}
        <p class="dim">
          <LinkedMessage message={labels.manual(code)} />
        </p>
      </div>
    </li>
  );
}

function AcknowledgeLoss({ remote }: { readonly remote: string }) {
  const { isBusy, error, run } = useAction();
  const api = operator.value;
  if (api === undefined) return null;
  const acknowledge = () => api.remotes.set(remote, { acknowledgeLoss: true }).then(refreshCluster);
  return (
    <div>
      <Button disabled={isBusy} onClick={() => void run(acknowledge)}>
        {text.value.health.acknowledgeLoss}
      </Button>
      <ErrorMessage error={error} />
    </div>
  );
}

export function ProblemBanner() {
  if (trouble.value === undefined) return null;
  const { worst, others } = trouble.value;
  const { health, problemList } = text.value;
  // Root lands among its files, and may never open the Cluster page.
  const page = route.value;
  const showsAll = operator.value !== undefined && page.view === "files" && page.folder === "";
  const shown = [worst, ...(showsAll ? others.filter(needsAttention) : [])];
  return (
    <p
      class="problem"
      data-severity={worst.severity}
      role={worst.severity === "critical" ? "alert" : "region"}
      aria-label={health.problems}
    >
      <strong>{problemList.severities[worst.severity]}:</strong>{" "}
      {shown.map((problem) => `${escapeUnprintable(problemText(problem, language.value))} `)}
      <a href={clusterLink}>{health.seeProblems(others.length + 1)}</a>
    </p>
  );
}
