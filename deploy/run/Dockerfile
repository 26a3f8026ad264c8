# An image with the program and Bellwether. Build it in the directory of the program's package.json.
FROM docker.io/library/node:26-bookworm-slim

RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -r /var/lib/apt/lists \
 && install -d -o 1000 -g 1000 /var/lib/shop /backups
WORKDIR /app
# Bellwether's tarball, if package.json names one.
COPY package*.json *.tgz ./
RUN npm ci --omit=dev
COPY . .

# DATA_DIR stands for the setting that tells your program where its files are.
ENV PATH=/app/node_modules/.bin:$PATH DATA_DIR=/var/lib/shop/data
USER 1000:1000
# An init process removes the entries of orphaned processes.
ENTRYPOINT ["tini", "--"]
