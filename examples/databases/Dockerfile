# One image for all pods here: PostgreSQL with Patroni, and Redis with Sentinel.
#
#   docker build --tag databases:1 examples/databases
FROM python:3.14-slim
# The first line keeps the package from creating a database during the image build.
RUN mkdir -p /etc/postgresql-common && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
 && groupadd --gid 10001 postgres && useradd --uid 10001 --gid 10001 --home-dir /var/lib/postgresql postgres \
 && apt-get update && apt-get install --yes --no-install-recommends postgresql redis-server \
 && rm -rf /var/lib/apt/lists/* && ln -s /usr/lib/postgresql/*/bin /usr/lib/postgresql/bin \
 && pip install --no-cache-dir --root-user-action=ignore 'patroni[kubernetes,psycopg3]'
USER 10001:10001
