#!/usr/bin/env bash
# Runs a link command, and replaces its output in one step. The program can then be started at any moment of a build.
words=()
previous=
for word; do
  if [ "$previous" = -o ]; then
    output=$word
    words+=("$word.new")
  else
    words+=("$word")
  fi
  previous=$word
done
"${words[@]}" && mv -f "$output.new" "$output"
