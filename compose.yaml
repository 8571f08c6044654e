# Three Chasqui nodes behind Caddy, on one machine. See docs/operating/containers.md.
#
#   docker build -t localhost/chasqui .
#   CHASQUI_HOST=chat.example.org docker compose up -d
name: chasqui

x-container: &container
  image: ${CHASQUI_IMAGE:-localhost/chasqui:latest}
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  restart: unless-stopped
  stop_grace_period: 60s
  mem_limit: ${CHASQUI_MEMORY:-2g} # The server gives a quarter of it to its block cache.
  depends_on:
    certificates: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD, wget, -q, -Y, "off", -O, /dev/null, "http://127.0.0.1:8080/readyz/node"]
    interval: 5s
    timeout: 5s
    start_period: 2m

x-settings: &settings
  CHASQUID_INSECURE: "true" # The proxy terminates TLS.
  CHASQUID_HTTP_PUBLIC: https://${CHASQUI_HOST:-localhost}
  CHASQUID_HTTP_TRUSTED_PROXIES: ${CHASQUI_NETWORK:-172.29.74}.2
  CHASQUID_CLUSTER_ID: chasqui
  CHASQUID_CLUSTER_PEERS: >-
    [{node = 1, address = "node1:7400"}, {node = 2, address = "node2:7400"}, {node = 3, address = "node3:7400"}]
  CHASQUID_CLUSTER_LISTEN_PEERS: 0.0.0.0:7400
  CHASQUID_CLUSTER_NODES_PER_PROCESS: "1" # Threads that serve shards. You cannot change this after the first start.
  CHASQUID_CLUSTER_CA: /tls/ca.pem
  CHASQUID_CLUSTER_CERTIFICATE: /tls/node.pem
  CHASQUID_CLUSTER_KEY: /tls/node.key
  # Calls are off unless CHASQUI_RELAY_ADDRESS is set.
  CHASQUID_CALLS_TURN_URLS: ${CHASQUI_RELAY_ADDRESS:+turn:${CHASQUI_HOST:-localhost}:3478,turn:${CHASQUI_HOST:-localhost}:3478?transport=tcp}
  CHASQUID_CALLS_TURN_SECRET_FILE: ${CHASQUI_RELAY_ADDRESS:+/turn/secret}

services:
  # Creates the certificates and the relay's secret once, and gives each node only its own key. It runs as root because
  # root owns new volumes.
  certificates:
    <<: *container
    user: "0:65532"
    network_mode: none
    entrypoint:
      - sh
      - -euc
      - |
        [ -f /ca/node-3.pem ] || chasqui cluster init-certs --cluster chasqui --node 1,2,3 --days 3650 --out /ca
        for node in 1 2 3; do
          cp /ca/ca.pem /tls/$$node/ca.pem
          cp /ca/node-$$node.pem /tls/$$node/node.pem
          cp /ca/node-$$node.key /tls/$$node/node.key
          chmod 640 /tls/$$node/node.key
        done
        [ -s /turn/secret ] || cat /proc/sys/kernel/random/uuid >/turn/secret
        chmod 640 /turn/secret
    volumes: ["ca:/ca", "tls1:/tls/1", "tls2:/tls/2", "tls3:/tls/3", "turn:/turn"]

  node1:
    <<: *node
    hostname: node1 # By this name, the backup recognizes a node that has lost its volume.
    environment: {<<: *settings, CHASQUID_NODE_ID: "1"}
    volumes: ["data1:/var/lib/chasqui", "tls1:/tls:ro", "turn:/turn:ro"]
  node2:
    <<: *node
    hostname: node2
    environment: {<<: *settings, CHASQUID_NODE_ID: "2"}
    volumes: ["data2:/var/lib/chasqui", "tls2:/tls:ro", "turn:/turn:ro"]
  node3:
    <<: *node
    hostname: node3
    environment: {<<: *settings, CHASQUID_NODE_ID: "3"}
    volumes: ["data3:/var/lib/chasqui", "tls3:/tls:ro", "turn:/turn:ro"]

  proxy:
    image: caddy:2
    command: [caddy, run, --config, /etc/caddy/Caddyfile]
    restart: unless-stopped
    environment:
      CHASQUI_HOST: ${CHASQUI_HOST:-localhost}
    ports: ["80:80", "443:443"]
    volumes: ["./packaging/container/Caddyfile:/etc/caddy/Caddyfile:ro", "proxy:/data"]
    networks:
      default:
        ipv4_address: ${CHASQUI_NETWORK:-172.29.74}.2

  # The TURN relay for calls. Load packaging/coturn/firewall.nft on the host first. See docs/operating/calls.md.
  relay:
    <<: *container
    profiles: [calls]
    image: coturn/coturn:4
    user: "65532:65532"
    cap_add: [NET_BIND_SERVICE] # The image's turnserver has this file capability, and cannot be executed without it.
    restart: unless-stopped
    network_mode: host # An engine would forward each of the thousands of relay ports separately.
    depends_on:
      certificates: {condition: service_completed_successfully}
    environment:
      ADDRESS: ${CHASQUI_RELAY_ADDRESS:-}
    # The secret goes into a file, because every user of the host can read a command line.
    entrypoint:
      - sh
      - -euc
      - |
        : "$${ADDRESS:?set CHASQUI_RELAY_ADDRESS to the public IP address of this machine}"
        umask 077
        {
          cat /etc/coturn/turnserver.conf
          echo "static-auth-secret=$$(cat /turn/secret)"
          echo "relay-ip=$${ADDRESS#*/}"
          case $$ADDRESS in */*) echo "external-ip=$$ADDRESS" ;; esac
        } >/tmp/turnserver.conf
        exec turnserver -c /tmp/turnserver.conf --pidfile=
    volumes: ["./packaging/coturn/turnserver.conf:/etc/coturn/turnserver.conf:ro", "turn:/turn:ro"]

# The nodes trust the proxy's address, so it is outside the range that other containers draw from.
networks:
  default:
    ipam:
      config:
        - subnet: ${CHASQUI_NETWORK:-172.29.74}.0/24
          ip_range: ${CHASQUI_NETWORK:-172.29.74}.128/25

volumes: {ca: {}, tls1: {}, tls2: {}, tls3: {}, data1: {}, data2: {}, data3: {}, proxy: {}, turn: {}}
