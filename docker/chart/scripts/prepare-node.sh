# Runs in the home of a node before it starts. Creates the keys once, and waits for the genesis.
# Kubernetes changes two dollar signs in a command into one, so this script must not contain them.
set -eu
trap 'exit 143' TERM

refuse() {
  echo "error: $1" >&2
  exit 1
}

create_keys() {
  if [ "$ROLE" = validator ] && [ ! "$SIGNER_HOME" ]; then
    quorate node create
  elif [ "$ROLE" = observer ] || [ -e "$SIGNER_HOME/keys" ]; then
    quorate node create --observer
  elif [ "$VAULT_KEY" ]; then
    quorate node create --vault-key "$VAULT_KEY" --signer-home "$SIGNER_HOME"
  else
    quorate node create --home "$SIGNER_HOME"
    quorate node create --observer
  fi
}

# The node can write its home, and a link there could make this script copy the signer's key.
has_links() {
  [ -L config.toml ] || [ -L genesis.json ] || [ -L genesis.new ] || [ -L data ]
}

# Gives a new node the public key and the socket of its signer. It can be interrupted, and run again.
name_signer() {
  if grep -q "@$SIGNER_HOME/" config.toml; then
    sed -i "s|@$SIGNER_HOME/signer.sock|@$SIGNER_SOCKET|" config.toml
  elif [ -e "$SIGNER_HOME/data/unused-key" ] && ! grep -q '^\[validator\]' config.toml; then
    read -r key < "$SIGNER_HOME/data/unused-key"
    printf '\n[validator]\nsigner = "%s@%s"\n' "$key" "$SIGNER_SOCKET" >> config.toml
  fi
  sync config.toml
}

check_signer() {
  key_file=$SIGNER_HOME/keys/validator.key
  if [ ! -e "$key_file" ]; then
    refuse 'SIGNER_WITHOUT_KEY: the signer has no key; follow "Moving the key to a signer" in the README of the chart'
  elif [ "$VAULT_KEY" ] && ! grep -qF -e "vault:$VAULT_KEY@" -e "vault:$VAULT_KEY " "$key_file"; then
    refuse "OTHER_KEY: the signer has another key than $VAULT_KEY; correct validator.signer.vaultKey, or remove it"
  elif [ ! "${QUORATE_VALIDATOR_SIGNER-}" ] && ! grep -qF "@$SIGNER_SOCKET" config.toml; then
    refuse "SIGNER_UNKNOWN: the node does not know the key of its signer; set validator.signer.publicKey"
  fi
}

# Whether a directory has a genesis, and the state that it may import.
has_genesis() {
  [ -e "$1/genesis.json" ] && { [ -e "$1/genesis.state" ] || ! grep -q '"state" *: *{' "$1/genesis.json"; }
}

install_genesis() {
  # A restart takes genesis.json for the sign that all is there, so it comes last.
  for file in genesis.state genesis.json; do
    if [ -e "$1/$file" ]; then
      cat "$1/$file" > genesis.new
      sync genesis.new
      mv genesis.new "$file"
    fi
  done
}

if [ "${POD_NAME##*-}" != 0 ]; then
  refuse "SECOND_REPLICA: $POD_NAME would be another node behind the same Service; scale back to one pod"
fi

for volume in "$PWD" ${SIGNER_HOME:+"$SIGNER_HOME"}; do
  if [ ! -w "$volume" ]; then
    refuse "VOLUME_NOT_WRITABLE: fsGroup was not applied to $volume; use a kubelet of 1.32 or newer, and a storage driver whose fsGroupPolicy applies it"
  fi
done

if [ ! -e keys ]; then create_keys; fi
if [ "$SIGNER_HOME" ] && ! has_links; then name_signer; fi

if [ "$STOPPED" ]; then echo 'The node is stopped, so that commands can open its data.'; fi
while [ "$STOPPED" ]; do sleep 1; done

if has_links; then
  refuse 'LINK_IN_HOME: config.toml, data or the genesis is a symbolic link; find out who made it, and restore the original'
fi

if [ ! -e genesis.json ]; then
  echo 'Waiting for genesis.json, and for genesis.state if it imports one, in the ConfigMap or in /tmp/genesis.'
  # Not for the file in the home: the end of this container would also end the command that is writing there.
  until has_genesis /tmp/genesis || has_genesis "$GENESIS_DIRECTORY"; do sleep 1; done
  if has_genesis /tmp/genesis; then source=/tmp/genesis; else source=$GENESIS_DIRECTORY; fi
  if [ ! -e genesis.json ]; then install_genesis "$source"; fi
  rm -rf /tmp/genesis
fi

if [ "$SIGNER_HOME" ]; then
  check_signer
  cat genesis.json > "$SIGNER_HOME/genesis.json"
fi

if [ "${QUORATE_AUTH_LOCAL-}" = true ] && [ ! -e keys/auth.key ]; then quorate auth init; fi
