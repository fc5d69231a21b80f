/** The texts of consequences for users, keys and policies. */

const en = {};

const pt: typeof en = {};

export const accessConsequences = { en, pt };
