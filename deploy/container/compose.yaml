# Three nodes on one machine, with the image of deploy/Containerfile. Every Compose command reads
# the nodes' secret from .env. In this directory:
#   [ -f .env ] || (umask 077; echo "BELLWETHER_SECRET=$(openssl rand -hex 32)" >.env)
#   docker compose up
x-node: &node
  image: bellwether
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  # Time to transfer leadership and answer pending requests.
  stop_grace_period: 20s
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - "fetch('http://127.0.0.1:8090/ready').then(({ ok }) => process.exit(ok ? 0 : 1))"
    interval: 10s
    start_period: 30s

x-environment: &environment
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
  BELLWETHER_SECRET: ${BELLWETHER_SECRET:?create .env as shown at the top of compose.yaml}

services:
  zoo1:
    <<: *node
    hostname: zoo1
    ports: ['2181:2181']
    environment: { <<: *environment, ZOO_MY_ID: 1 }
    volumes: ['data1:/data', 'log1:/datalog']
  zoo2:
    <<: *node
    hostname: zoo2
    ports: ['2182:2181']
    environment: { <<: *environment, ZOO_MY_ID: 2 }
    volumes: ['data2:/data', 'log2:/datalog']
  zoo3:
    <<: *node
    hostname: zoo3
    ports: ['2183:2181']
    environment: { <<: *environment, ZOO_MY_ID: 3 }
    volumes: ['data3:/data', 'log3:/datalog']

volumes: { data1: {}, log1: {}, data2: {}, log2: {}, data3: {}, log3: {} }
