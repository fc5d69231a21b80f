/** The shape of one feature's texts. */

export type TextLanguage = "en" | "pt";

/** Makes whole sentences from the `values` of a problem or step. Each text declares the values that its code has. */
export type Text = (values: never) => string;

/** Texts by code. */
export interface Texts {
  readonly problems: Readonly<Record<string, Text>>;
  readonly steps: Readonly<Record<string, Text>>;
}

export type FeatureTexts = Readonly<Record<TextLanguage, Texts>>;
