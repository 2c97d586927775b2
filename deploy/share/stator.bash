# bash completion for stator. Commands and options are read from --help, so that they are those of the installed version.
_stator() {
  local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]} command=("${COMP_WORDS[0]}") help
  COMPREPLY=()
  case $previous in
    --data-dir | --cluster-certs | --region-certs | --certs | --out) mapfile -t COMPREPLY < <(compgen -d -- "$current"); compopt -o filenames; return ;;
    --config | --init | --file | -f | --tls-cert | --tls-key | --admin-token-file | --ca-bundle) mapfile -t COMPREPLY < <(compgen -f -- "$current"); compopt -o filenames; return ;;
    --log-level) mapfile -t COMPREPLY < <(compgen -W "trace debug info warn error off" -- "$current"); return ;;
    --log-requests) mapfile -t COMPREPLY < <(compgen -W "off problems all" -- "$current"); return ;;
    --cluster-tls) mapfile -t COMPREPLY < <(compgen -W "off optional required" -- "$current"); return ;;
    --throttling) mapfile -t COMPREPLY < <(compgen -W "on off strict" -- "$current"); return ;;
    --trigger-exec | --encrypt-data | --forward-regions | --auth) mapfile -t COMPREPLY < <(compgen -W "on off" -- "$current"); return ;;
    --output | -o)
      if [ "${COMP_WORDS[1]}" = sql ]; then help="table csv json"; else help="text json"; fi
      mapfile -t COMPREPLY < <(compgen -W "$help" -- "$current")
      return ;;
  esac
  if [ "$COMP_CWORD" -gt 1 ]; then command+=("${COMP_WORDS[1]}"); fi
  if [ "$COMP_CWORD" -gt 2 ] && [[ ${COMP_WORDS[1]} =~ ^(cluster|table|fault|backup|region|stream|trigger|user|key|group|role|policy|kms|master-key)$ ]]; then command+=("${COMP_WORDS[2]}"); fi
  help=$("${command[@]}" --help 2>/dev/null) || return
  if [[ $current == -* ]]; then
    help=$(grep -oE -- '^  (-[a-z], )?--[a-z0-9-]+(, --[a-z-]+)?' <<<"$help" | grep -oE -- '--[a-z0-9-]+')
  else
    help=$(sed -n '/^Examples:/q; s/^  \([a-z][a-z-]*\) .*/\1/p' <<<"$help")
  fi
  mapfile -t COMPREPLY < <(compgen -W "$help" -- "$current")
}
complete -F _stator stator
