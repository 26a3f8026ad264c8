"""The settings of `django-admin startproject`, with this application and one folder for data."""
from website.settings import *

DEBUG = False
ALLOWED_HOSTS = ['*']
INSTALLED_APPS += ['notes']
ROOT_URLCONF = 'notes.urls'
DATABASES['default']['NAME'] = BASE_DIR / 'data' / 'db.sqlite3'
MEDIA_ROOT = BASE_DIR / 'data' / 'media'
LOGGING = {
    'version': 1,
    'disable_existing_loggers': False,
    'handlers': {'console': {'class': 'logging.StreamHandler'}},
    'root': {'handlers': ['console']},
}
