/** Finds the text of a problem or step by its code, for the server's `message`, the command line and the console. */

import type { HealthProblemJson } from "../../wire/health.ts";
import { alertTexts } from "./alerts.ts";
import { fileTexts } from "./files.ts";
import { mirrorTexts } from "./mirrors.ts";
import { reportedTexts } from "./node-reports.ts";
import { nodeTexts } from "./nodes.ts";
import { notificationTexts } from "./notifications.ts";
import { optOutTexts } from "./opt-outs.ts";
import { policyTexts } from "./policies.ts";
import { remoteTexts } from "./remotes.ts";
import { restoreTexts } from "./restores.ts";
import { spaceTexts } from "./space.ts";
import { storeTexts } from "./stores.ts";
import type { FeatureTexts, TextLanguage, Texts } from "./types.ts";
import { upgradeTexts } from "./upgrades.ts";
import { webhookTexts } from "./webhooks.ts";

export const featureTexts: readonly FeatureTexts[] = [
  // No two features may use the same code.
  alertTexts,
  nodeTexts,
  spaceTexts,
  fileTexts,
  storeTexts,
  remoteTexts,
  mirrorTexts,
  optOutTexts,
  webhookTexts,
  notificationTexts,
  reportedTexts,
  policyTexts,
  restoreTexts,
  upgradeTexts,
];

type Coded = Pick<HealthProblemJson, "code" | "values"> & { readonly message?: string };

/** A code that only a newer node knows is shown by its English `message`. */
export function problemText(problem: Coded, language: TextLanguage): string {
  return textOf("problems", problem, language);
}

/** Like `problemText`. The text does not include the step's command. */
export function stepText(step: Coded, language: TextLanguage): string {
  return textOf("steps", step, language);
}

function textOf(kind: keyof Texts, { code, values, message = code }: Coded, language: TextLanguage): string {
  const texts = featureTexts.map((feature) => feature[language][kind]).find((each) => Object.hasOwn(each, code));
  return texts?.[code]?.(values as never) ?? message;
}
