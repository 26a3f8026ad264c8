"""Notes in SQLite, and attachments in the media folder."""
