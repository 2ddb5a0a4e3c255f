# Runs gangs on two members that share only a virtual cable. It must start in namespaces of its own: see GangNetworkTests.
# Arguments: Azurite's script, then the command line's program.
set -eu
azurite=$1
shift

# Both hosts call themselves localhost, and their first interface leads nowhere.
prepare() {
  mount -t sysfs sysfs /sys
  ip link set lo up
  ip link add a-decoy type veth peer name a-end
  ip address add "10.$1.0.1/24" dev a-decoy
  ip link set a-decoy up
  ip link set a-end up
}
connect() {
  ip address add "10.9.0.$1/24" dev cable
  ip link set cable up
}
await() {
  for _ in $(seq 900); do
    grep -qs "$1" "$2" && return
    sleep 0.2
  done
  cat "$2"
  exit 1
}
export -f prepare connect
hostname localhost
prepare 1
unshare --net --mount --ipc bash -ec 'prepare 2; echo ready; exec sleep infinity' > second.log 2>&1 &
second=$!
await ready second.log
ip link add cable type veth peer name cable netns $second
on_second=(nsenter --target $second --net --mount --ipc --wd)
connect 1
"${on_second[@]}" bash -ec 'connect 2'

key=$(head -c 32 /dev/urandom | base64)
AZURITE_ACCOUNTS=pipeline:$key node "$azurite" --blobHost 10.9.0.1 --queueHost 10.9.0.1 --tableHost 10.9.0.1 \
  --inMemoryPersistence --skipApiVersionCheck --silent --disableTelemetry > azurite.log 2>&1 &
await 'Table service is successfully' azurite.log
account="DefaultEndpointsProtocol=http;AccountName=pipeline;AccountKey=$key;BlobEndpoint=http://10.9.0.1:10000/pipeline"
account+=";QueueEndpoint=http://10.9.0.1:10001/pipeline;TableEndpoint=http://10.9.0.1:10002/pipeline"
member=(env "AzureWebJobsStorage=$account" "$@" serve --cluster --role tasks)
"${member[@]}" --root one --name one --advertise 10.9.0.1 > one.log 2>&1 &
# This one is process 1, as in a container.
"${on_second[@]}" unshare --pid --fork --mount-proc "${member[@]}" --root two --name two --advertise 10.9.0.2 > two.log 2>&1 &
await '^Serving' one.log
await '^Serving' two.log

gang=("$@" exec --root one --ranks 2 --hosts 2 --retries 0 --timeout 3m)
"${gang[@]}" --torch --file train.py -- python train.py --epochs 1
"${gang[@]}" --mpi --artifact rod.csv -- ./heat 12 50
