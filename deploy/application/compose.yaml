# Replicas of your application that use joinCluster without disks. Replace `shop` with its name.
# An application with a queue, map, counter or database needs disks: start from disks/compose.yaml.
# Every Compose command reads the secret from .env. In this directory:
#   [ -f .env ] || (umask 077; echo "SHOP_SECRET=$(openssl rand -hex 32)" >.env)
#   docker compose up --scale app=3
services:
  app:
    image: shop
    environment:
      # The service's name resolves to all of its containers.
      BELLWETHER_DISCOVERY: app
      BELLWETHER_EXPECTED_REPLICAS: 3
      BELLWETHER_SECRET: ${SHOP_SECRET:?create .env as shown at the top of compose.yaml}
      BELLWETHER_DRAIN_TIMEOUT_MS: 30000
    ports:
      - 127.0.0.1::3000
    read_only: true
    restart: unless-stopped
    stop_grace_period: 55s
