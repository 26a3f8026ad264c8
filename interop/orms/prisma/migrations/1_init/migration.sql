CREATE TABLE "Author" ("id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT, "name" TEXT);
CREATE TABLE "Book" (
    "id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT,
    "authorId" INTEGER NOT NULL REFERENCES "Author" ("id") ON DELETE CASCADE ON UPDATE CASCADE,
    "published" DATETIME,
    "inPrint" BOOLEAN,
    "sold" BIGINT,
    "rating" REAL,
    "price" DECIMAL,
    "cover" BLOB,
    "details" JSONB
);
