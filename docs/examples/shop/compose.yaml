x-shop: &shop
  build: .
  environment: {DATABASE_URL: "postgres://postgres:example@db/postgres"}
services:
  db:
    image: postgres:17
    environment: {POSTGRES_PASSWORD: example}
    healthcheck: {test: pg_isready -h db, interval: 1s}
  migrate:
    <<: *shop
    command: migrate
    depends_on: {db: {condition: service_healthy}}
  api:
    <<: *shop
    command: api
    expose: [8080]
    deploy: {replicas: 2}
    depends_on: {migrate: {condition: service_completed_successfully}}
  relay:
    <<: *shop
    command: relay
    depends_on: {migrate: {condition: service_completed_successfully}}
