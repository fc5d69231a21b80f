/** The two ways in which a sequence fails. They are reported apart, because they call for different work. */

/** The first words of each kind's report, by which the soak sorts them. */
export const findingLabels = {
  violation: "Violated invariant",
  difference: "Difference from the model",
} as const;

export class Finding extends Error {
  /** What was found, without names and values. Shrinking keeps only failures with the same topic. */
  readonly topic: string;

  constructor(kind: keyof typeof findingLabels, topic: string, detail: string) {
    super(`${findingLabels[kind]}: ${topic}: ${detail}`);
    this.topic = topic;
  }
}

/** The server lost, exposed or failed something, which no rule allows. Look for the fault in the product. */
export class Violation extends Finding {
  constructor(topic: string, detail: string) {
    super("violation", topic, detail);
  }
}

/** The server did not do what the model predicts. The manual decides which of the two is wrong. */
export class Difference extends Finding {
  constructor(topic: string, detail: string) {
    super("difference", topic, detail);
  }
}
