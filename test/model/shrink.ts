/** Shortens a sequence that fails, and prints it so that it can be pasted into a test. */
import type { Finding } from "./findings.ts";

export interface Failure<Step> {
  /** The steps up to and including the one after which a check fails. */
  readonly steps: readonly Step[];
  readonly finding: Finding;
}

/** Removes steps, and then their optional fields, as long as the same kind of finding remains. */
export async function shrink<Step extends object>(
  failure: Failure<Step>,
  run: (steps: readonly Step[]) => Promise<Failure<Step> | undefined>,
  optionalFields: readonly string[],
): Promise<Failure<Step>> {
  let smallest = failure;
  const attempt = async (steps: readonly Step[]) => {
    const found = await run(steps);
    if (found?.finding.topic === failure.finding.topic) smallest = found;
  };
  for (const width of [64, 32, 16, 8, 4, 2, 1, 1]) {
    for (let at = smallest.steps.length - 1 - width; at >= 0; at -= width) {
      if (at < smallest.steps.length) await attempt(smallest.steps.toSpliced(at, width));
    }
  }
  for (let at = 0; at < smallest.steps.length; at += 1) {
    for (const field of optionalFields) {
      const step = smallest.steps[at];
      if (step === undefined || !(field in step)) continue;
      await attempt(smallest.steps.with(at, JSON.parse(JSON.stringify({ ...step, [field]: undefined })) as Step));
    }
  }
  return smallest;
}

export function describe({ steps, finding }: Failure<object>): string {
  const lines = steps.map(
    (step) =>
      `  ${JSON.stringify(step)
        .replaceAll(/"(\w+)":/g, "$1: ")
        .replaceAll(",", ", ")},`,
  );
  return `${lines.join("\n")}\n${finding.message}`;
}
