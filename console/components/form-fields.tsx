/** The labelled fields of the console's forms, and how to read their values. */

import type { ComponentChildren, ComponentProps } from "preact";

type FieldProps = ComponentProps<"input"> & { readonly label: ComponentChildren };

export function Field({ label, ...attributes }: FieldProps) {
  return (
    <label>
      <span>{label}</span>
      <input {...attributes} />
    </label>
  );
}

type SelectProps = ComponentProps<"select"> & {
  readonly label: string;
  /** The value and the text of each option. */
  readonly options: readonly (readonly [value: string | number, text: string])[];
};

export function Select({ label, options, ...attributes }: SelectProps) {
  return (
    <label>
      <span>{label}</span>
      <select {...attributes}>
        {options.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

type ChoiceAttribute = "name" | "value" | "checked" | "defaultChecked" | "onChange" | "aria-describedby";
type ChoiceProps = Pick<FieldProps, "label" | ChoiceAttribute> & { readonly type?: "radio" };

/** A checkbox, or with `type` a radio button. */
export function Choice({ label, ...attributes }: ChoiceProps) {
  return (
    <label class="choice">
      <input type="checkbox" {...attributes} />
      <span>{label}</span>
    </label>
  );
}

/** Returns the value of a field, without the surrounding whitespace that pasting often adds. */
export function fieldValue(form: HTMLFormElement, name: string): string {
  const value = new FormData(form).get(name);
  return typeof value === "string" ? value.trim() : "";
}
