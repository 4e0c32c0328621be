# client.sh BROKERS NAME: writes 100 records with librdkafka, prints them as a group's member, and commits.
set -e
seq 1 100 | kcat -b "$1" -P -t "$2" -X enable.idempotence=true
kcat -b "$1" -q -c 100 -X auto.offset.reset=earliest -G "$2" "$2"
