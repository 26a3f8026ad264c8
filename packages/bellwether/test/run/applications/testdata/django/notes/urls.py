import json

from django.http import FileResponse, HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path
from django.views.decorators.csrf import csrf_exempt

from .models import Attachment, Note


@csrf_exempt
def notes(request):
    if request.method == 'GET':
        return JsonResponse(dict(Note.objects.values_list('key', 'value')))
    return HttpResponse(Note.objects.create(**json.loads(request.body)).pk, status=201)


@csrf_exempt
def upload(request):
    return HttpResponse(Attachment.objects.create(file=request.FILES['file']).pk, status=201)


@csrf_exempt
def remove(request):
    wanted = json.loads(request.body)
    Note.objects.filter(key__in=wanted['keys']).delete()
    for attachment in Attachment.objects.filter(pk__in=wanted['ids']):
        attachment.file.delete(save=False)
        attachment.delete()
    return HttpResponse(status=204)


def download(request, pk):
    return FileResponse(get_object_or_404(Attachment, pk=pk).file.open())


urlpatterns = [
    path('healthz', lambda request: HttpResponse('ok')),
    path('notes', notes),
    path('attachments', upload),
    path('removals', remove),
    path('attachments/<int:pk>', download),
]
