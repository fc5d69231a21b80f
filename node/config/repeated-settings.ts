/**
 * Finds the settings that a file has more than once. The last one counts. Released servers started with such files, so
 * a repeat is reported and never refused.
 */

import { writtenFields } from "../base/json.ts";

/** Has no values, because they may be secrets. Lines count from 1. */
export interface RepeatedSetting {
  readonly file: string;
  readonly name: string;
  readonly earlierLine: number;
  readonly line: number;
}

/** Called while a file is read, because a pipe cannot be read again. */
export type RepeatListener = (repeat: RepeatedSetting) => void;

/** `json` must be valid. */
export function* repeatedFields(file: string, json: string): Generator<RepeatedSetting> {
  for (const { name, offset, earlierOffset } of writtenFields(json))
    if (earlierOffset !== undefined)
      yield { file, name, earlierLine: lineAt(json, earlierOffset), line: lineAt(json, offset) };
}

/** Skips the names that deposito does not read. Such a name may be a line of a key in base64. */
export function* repeatedVariables(
  file: string,
  assignments: Iterable<Pick<RepeatedSetting, "name" | "line">>,
): Generator<RepeatedSetting> {
  const lines = new Map<string, number>();
  for (const { name, line } of assignments) {
    const earlierLine = lines.get(name);
    if (earlierLine !== undefined && isSettingVariable(name)) yield { file, name, earlierLine, line };
    lines.set(name, line);
  }
}

export function isSettingVariable(name: string): boolean {
  return /^(?:DEPOSITO|MINIO)_/.test(name);
}

export function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split(/\r\n?|\n/).length;
}

export function repeatWarning({ file, name, earlierLine, line }: RepeatedSetting): string {
  return `${file}: ${name} is set on line ${earlierLine} and again on line ${line}, so the earlier one has no effect; set it once`;
}
