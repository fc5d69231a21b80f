# shellcheck shell=bash
# Remembers what the values have granted, and finds the grants that they no longer name.
#
# A grant is `public:BUCKET` or `user:NAME`. Its record is the policy `helm:GRANT`, which is attached to nobody. Records
# are in the store, because a rollback also rolls back the chart's objects. Two Jobs may run this at the same time.

declare -A recorded=() declared=()

read_records() {
  local policies policy
  policies=$(mc admin policy ls store)
  recorded=()
  while read -r policy; do
    if [[ $policy =~ ^helm:((public|user):.+) ]]; then recorded[${BASH_REMATCH[1]}]=1; fi
  done <<<"$policies"
}

# Call it before granting, so that an interrupted Job leaves no grant without a record.
remember() {
  declared[$1]=1
  if [ -n "${recorded[$1]-}" ] || mc admin policy create store "helm:$1" record.json; then return; fi
  echo "cannot record $1, so withdrawRemoved cannot withdraw it later" >&2
  if [ -e withdraw-removed ]; then exit 1; fi
}

forget() {
  if [ -n "${recorded[$1]-}" ]; then mc admin policy rm store "helm:$1"; fi
}

# Exits if the store does not answer, because `set -e` has no effect in a condition.
is_in_force() {
  local name=${1#*:} answer
  if [[ $1 == user:* ]]; then
    answer=$(mc admin user ls store) || exit
    [[ $'\n'$answer =~ $'\nenabled'\ +"$name " ]]
  else
    answer=$(mc ls store) || exit
    [[ $answer == *" $name/"* ]] || return 1
    answer=$(mc anonymous get "store/$name") || exit
    [[ $answer != *"is \`private\`" ]]
  fi
}

withdraw() {
  case $1 in
    user:*) mc admin user disable -- store "${1#*:}" ;;
    public:*) mc anonymous set none "store/${1#*:}" ;;
  esac
}

handle_removed_grants() {
  local grant code=0
  read_records
  for grant in "${!recorded[@]}"; do
    if [ -n "${declared[$grant]-}" ]; then continue; fi
    if ! is_in_force "$grant"; then
      forget "$grant"
    elif [ ! -e withdraw-removed ]; then
      echo "warning: earlier values granted $grant, and that access still works. Set withdrawRemoved: true to end it, or remove the policy helm:$grant to keep it" >&2
    elif withdraw "$grant"; then
      forget "$grant"
    else
      echo "cannot withdraw $grant. To keep the access that remains, remove the policy helm:$grant" >&2
      code=1
    fi
  done
  return "$code"
}
