/** English UI strings for groups of users. Part of `access-en.ts`. */

export const groupsEn = {
  title: "Groups",
  help: "The members of a group get its folders and policies, in addition to their own rights.",
  none: "No groups yet.",
  add: "Add group",
  members: "Members",
  edit: "Edit",
  editGroup: (name: string) => `Edit group ${name}`,
  disabled: "Disabled: the members have no rights at all, not even their own",
  remove: (name: string) => `Remove group ${name}?`,
  removeDetail: "Only a group without members can be removed. Its policies stay.",
  memberOf: (names: string) => `Groups: ${names}`,
};
