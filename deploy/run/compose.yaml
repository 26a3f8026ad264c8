# Three replicas of `bellwether run --data`: see docs/operating/run-deploy.md. In this directory:
#   [ -f .env ] || (umask 077; echo "SHOP_SECRET=$(openssl rand -hex 32)" >.env)
#   docker compose up
name: shop

x-replica: &replica
  image: shop
  command: >-
    bellwether run --data /var/lib/shop/data --state-dir /var/lib/shop/state --backup-dir /backups
    --port 8080:3000 --ready /healthz --admin 0.0.0.0:9000 -- npm start
  environment:
    BELLWETHER_DISCOVERY: shop1,shop2,shop3
    BELLWETHER_SECRET: ${SHOP_SECRET:?create .env as shown at the top of compose.yaml}
  restart: unless-stopped
  security_opt: ['no-new-privileges:true']
  stop_grace_period: 90s

services:
  shop1:
    <<: *replica
    # The replica's name.
    hostname: shop1
    ports: ['127.0.0.1:8081:8080']
    volumes: ['shop1:/var/lib/shop', 'backups:/backups']
  shop2:
    <<: *replica
    hostname: shop2
    ports: ['127.0.0.1:8082:8080']
    volumes: ['shop2:/var/lib/shop', 'backups:/backups']
  shop3:
    <<: *replica
    hostname: shop3
    ports: ['127.0.0.1:8083:8080']
    volumes: ['shop3:/var/lib/shop', 'backups:/backups']
  balancer:
    image: docker.io/library/haproxy:3.0
    ports: ['8080:8080']
    volumes: ['./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro']
    restart: unless-stopped

volumes:
  shop1:
  shop2:
  shop3:
  # Copy its files off this machine regularly.
  backups:
