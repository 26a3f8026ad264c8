# Three replicas with disks: see docs/operating/app-production.md. In this directory:
#   [ -f .env ] || (umask 077; echo "SHOP_SECRET=$(openssl rand -hex 32)" >.env)
#   docker compose up -d
name: shop

x-replica: &replica
  image: shop
  environment:
    BELLWETHER_DISCOVERY: shop1,shop2,shop3
    BELLWETHER_SECRET: ${SHOP_SECRET:?create .env beside compose.yaml}
    BELLWETHER_DRAIN_TIMEOUT_MS: 30000
  read_only: true
  restart: unless-stopped
  stop_grace_period: 55s

services:
  shop1:
    <<: *replica
    container_name: shop1
    hostname: shop1
    ports: ['127.0.0.1:3001:3000']
    volumes: ['shop1:/data', 'backups:/backups']
  shop2:
    <<: *replica
    container_name: shop2
    hostname: shop2
    ports: ['127.0.0.1:3002:3000']
    volumes: ['shop2:/data', 'backups:/backups']
  shop3:
    <<: *replica
    container_name: shop3
    hostname: shop3
    ports: ['127.0.0.1:3003:3000']
    volumes: ['shop3:/data', 'backups:/backups']

volumes:
  shop1:
  shop2:
  shop3:
  backups:
