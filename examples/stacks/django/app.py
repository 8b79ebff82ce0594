import os
from contextlib import nullcontext

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection, models, transaction
from django.http import HttpResponse, JsonResponse
from django.urls import path
from django.views import View

BUG = os.environ.get("BUG")

settings.configure(
    ALLOWED_HOSTS=["*"],
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
    ROOT_URLCONF=__name__,
    SECRET_KEY=os.urandom(32).hex(),
)
application = get_wsgi_application()


class Seat(models.Model):
    name = models.TextField(primary_key=True)
    sold = models.BooleanField(default=False)

    class Meta:
        app_label = "shop"


class Ticket(models.Model):
    seat = models.ForeignKey(Seat, models.CASCADE)

    class Meta:
        app_label = "shop"


def claim(name):
    if BUG == "race":
        # A transaction does not keep another request from selling the seat after this check.
        return not Seat.objects.get(name=name).sold and Seat.objects.filter(name=name).update(sold=True)
    return Seat.objects.filter(name=name, sold=False).update(sold=True)


class SeatView(View):
    def put(self, request, name):
        Seat.objects.create(name=name)
        return HttpResponse(status=201)

    def post(self, request, name):
        with nullcontext() if BUG == "crash" else transaction.atomic():
            if not claim(name):
                return HttpResponse(status=409)
            Ticket.objects.create(seat_id=name)
        return HttpResponse(status=201)

    def get(self, request, name):
        seat = Seat.objects.get(name=name)
        return JsonResponse({"sold": seat.sold, "tickets": Ticket.objects.filter(seat=seat).count()})


urlpatterns = [path("seats/<name>", SeatView.as_view())]

if "shop_seat" not in connection.introspection.table_names():
    with connection.schema_editor() as editor:
        editor.create_model(Seat)
        editor.create_model(Ticket)
# The workers that gunicorn forks must not share this connection.
connection.close()
