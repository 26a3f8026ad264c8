from django.db import models


class Note(models.Model):
    key = models.CharField(max_length=40, unique=True)
    value = models.TextField()


class Attachment(models.Model):
    file = models.FileField(upload_to='attachments/%H/%M')
