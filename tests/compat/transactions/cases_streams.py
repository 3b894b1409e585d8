"""Kafka Streams with exactly_once_v2, while brokers and the application are killed. (--all)"""
from compat.transactions.counting import CountingRun
from compat.transactions.transactional import coordinator, replicated_cluster
from harness.cases import case

STATIC = "consumer.group.instance.id=only"


@case(full=True, within=900)
def streams_counts_exactly_once_while_brokers_and_the_application_are_killed(context):
    cluster = replicated_cluster(context)
    run = context.close_at_end(CountingRun(context, cluster))
    application = run.start("streams", STATIC)
    run.catch_up()
    for kills_application in (False, True):
        victim = coordinator(cluster)
        victim.kill9()
        if kills_application:
            application.kill9()
            application = run.start("streams", STATIC)
        run.catch_up()
        victim.start()
        cluster.in_sync("out", 3)
    run.finish()
    cluster.stop()
