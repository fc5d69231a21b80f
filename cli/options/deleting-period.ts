/** Periods after which something is deleted. rclone reads 6m as six minutes and restic as six months, so it is refused. */

import { InvalidArgumentError, Option } from "commander";
import { periodAdvice } from "./duration.ts";

/** An option that deletes more the shorter its period is. */
export class DeletingPeriod extends Option {
  constructor(flags: string, description: string, parse: (text: string) => unknown) {
    super(flags, description);
    this.argParser((text) => parse(withClearUnit(text)));
  }
}

/** Returns `text`, unless its unit is a bare `m`. */
export function withClearUnit(text: string): string {
  if (/^\d+m$/.test(text)) throw new InvalidArgumentError(`Write it as ${periodAdvice(text, "30min or 30d")}.`);
  return text;
}
