# Three nodes on one machine, with the image of deploy/Containerfile. In this directory:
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

x-servers: &servers server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181

services:
  zoo1:
    <<: *node
    hostname: zoo1
    ports: ['2181:2181']
    environment: { ZOO_MY_ID: 1, ZOO_SERVERS: *servers }
    volumes: ['data1:/data', 'log1:/datalog']
  zoo2:
    <<: *node
    hostname: zoo2
    ports: ['2182:2181']
    environment: { ZOO_MY_ID: 2, ZOO_SERVERS: *servers }
    volumes: ['data2:/data', 'log2:/datalog']
  zoo3:
    <<: *node
    hostname: zoo3
    ports: ['2183:2181']
    environment: { ZOO_MY_ID: 3, ZOO_SERVERS: *servers }
    volumes: ['data3:/data', 'log3:/datalog']

volumes: { data1: {}, log1: {}, data2: {}, log2: {}, data3: {}, log3: {} }
