/** Which problems need attention, and the labels that the command line and the console put around each problem. */

import type { HealthProblemJson } from "../wire/health.ts";
import type { ClusterStatusJson } from "../wire.ts";

export function needsAttention({ severity }: HealthProblemJson): boolean {
  return severity !== "info";
}

/** Whether a table highlights the remote. A node or a webhook may have the same name. */
export function remoteNeedsAttention(status: ClusterStatusJson, name: string): boolean {
  return status.problems.some(
    (each) => each.code.startsWith("remote-") && each.subject === name && needsAttention(each),
  );
}

const en = {
  severities: { critical: "critical", warning: "warning", info: "info" },
  since: "since",
  /** Precedes several steps, which would otherwise read as a sequence. */
  options: "Options:",
  irreversible: "This cannot be undone.",
  manual: (code: string) => `See docs/problems.md#${code}`,
};

const pt: typeof en = {
  severities: { critical: "crítico", warning: "aviso", info: "informação" },
  since: "desde",
  options: "Opções:",
  irreversible: "Isso não pode ser desfeito.",
  manual: (code) => `Veja docs/problems.md#${code}`,
};

export const problemListLabels = { en, pt };
