"""A view that enqueues in its transaction. The worker finds this task through the URLconf."""
from django.db import transaction
from django.http import HttpResponse
from django.tasks import task
from django.urls import path

from .models import Customer


@task(backend="outbox", takes_context=True, priority=30)
def welcome(context, customer):
    return Customer.objects.get(pk=customer).name, context.task_result.id


def sign_up(request):
    result = welcome.enqueue(Customer.objects.create(name=request.POST["name"]).pk)
    transaction.set_rollback("regret" in request.POST)
    return HttpResponse(result.id)


urlpatterns = [path("sign-up", sign_up)]
