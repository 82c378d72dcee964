#!/bin/sh
# A Rift client for a store that serves GET and PUT /key/NAME. It needs curl and base64.

# request sends one request, and sets exit, status and text from the response. A variable would
# drop null bytes, so they become other control characters.
request() {
  text=$({ curl -s -w ' %{http_code}' "$@" "http://$ADDRESS/key/$key"; echo " $?"; } | LC_ALL=C tr '\000' '\001')
  exit=${text##* } text=${text% *}
  status=${text##* } text=${text% *}
}

while read -r op; do
  f=${op#'{"f":"'} f=${f%%'"'*}
  key=${op#*'"key":"'} key=${key%%'"'*}
  value=${op#*'"value":'} value=${value%'}'}
  case $f in
  read) request ;;
  write) request -X PUT -d "$value" ;;
  cas) # the value is [old,new]
    old=${value%%,*} old=${old#'['} new=${value#*,} new=${new%']'}
    case $old in
    null) request -X PUT -d "$new" -H 'If-None-Match: *' ;;
    *) request -X PUT -d "$new" -H "If-Match: $old" ;;
    esac ;;
  *) echo '{"type":"fail","error":"unknown function"}'; continue ;;
  esac
  case $exit-$f-$status in
  7-*) echo '{"type":"fail","error":"no connection"}' ;; # nothing was sent
  0-read-2??) # Rift parses the value, and reports a damaged one
    echo "{\"type\":\"ok\",\"base64\":\"$(printf %s "$text" | base64 | tr -d '\n')\"}" ;;
  0-read-404) echo '{"type":"ok","value":null}' ;;
  0-*-20[0-9]) echo '{"type":"ok"}' ;;
  0-cas-412) echo '{"type":"mismatch"}' ;;
  *) echo "{\"type\":\"info\",\"error\":\"curl: $exit, status $status\"}" ;;
  esac
done
