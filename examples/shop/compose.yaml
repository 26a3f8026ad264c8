# Every Compose command reads the secret from .env. In this directory:
#   [ -f .env ] || (umask 077; echo "SHOP_SECRET=$(openssl rand -hex 32)" >.env)
#   docker compose up
x-replica: &replica
  image: shop
  environment:
    BELLWETHER_DISCOVERY: shop1,shop2,shop3
    BELLWETHER_SECRET: ${SHOP_SECRET:?create .env as shown at the top of compose.yaml}
    BELLWETHER_DRAIN_TIMEOUT_MS: 30000
    # It has no login, so keep the ports below on 127.0.0.1.
    OPEN_DASHBOARD: 'true'
  read_only: true
  restart: unless-stopped
  stop_grace_period: 55s

services:
  shop1:
    <<: *replica
    ports: ['127.0.0.1:3001:3000']
    volumes: ['shop1:/data']
  shop2:
    <<: *replica
    ports: ['127.0.0.1:3002:3000']
    volumes: ['shop2:/data']
  shop3:
    <<: *replica
    ports: ['127.0.0.1:3003:3000']
    volumes: ['shop3:/data']

volumes:
  shop1:
  shop2:
  shop3:
