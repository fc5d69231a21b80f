/** Reads the values of submitted forms for the console's dialogs and sign-in page. */

/** Returns the value of a field, without the surrounding whitespace that pasting often adds. */
export function fieldValue(form: HTMLFormElement, name: string): string {
  const value = new FormData(form).get(name);
  return typeof value === "string" ? value.trim() : "";
}
