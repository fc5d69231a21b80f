/** The texts of consequences for files, folders, publications and links. */

const en = {};

const pt: typeof en = {};

export const fileConsequences = { en, pt };
