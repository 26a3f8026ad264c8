CREATE TABLE __bellwether_outbox (
  queue TEXT NOT NULL, position INTEGER NOT NULL, id TEXT NOT NULL,
  relayed_ms INTEGER, relayed_zxid INTEGER, receiver TEXT,
  format INTEGER NOT NULL, put_ms INTEGER NOT NULL, options TEXT NOT NULL, value TEXT NOT NULL,
  PRIMARY KEY (queue, position)
) WITHOUT ROWID;
INSERT INTO __bellwether_outbox VALUES('mail',1,'5d1f0c6e2a9b4c77',1700000001000,90,'shop@7',1,1700000000000,'{}','"relayed elsewhere"');
INSERT INTO __bellwether_outbox VALUES('mail',2,'0b8e3a41f6d27c95',NULL,NULL,NULL,1,1700000002000,'{"key":"k","attempts":3}','{"to":"anna"}');
INSERT INTO __bellwether_outbox VALUES('mail',3,'0b8e3a41f6d27c95',NULL,NULL,NULL,1,1700000002000,'{"priority":1}','"urgent"');
INSERT INTO __bellwether_outbox VALUES('a\"b',1,'c47a90d3e15b8f26',NULL,NULL,NULL,1,1700000003000,'{"delayMs":86400000}','"overdue"');
CREATE INDEX __bellwether_outbox_waiting ON __bellwether_outbox (queue, position) WHERE relayed_ms IS NULL;
