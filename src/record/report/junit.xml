<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="{{ tests }}" failures="{{ failures }}" errors="{{ errors }}">
{% for suite in suites %}
<testsuite name="{{ suite.name }}" tests="{{ suite.tests }}" failures="{{ suite.failures }}" errors="{{ suite.errors }}" skipped="{{ suite.skipped }}" time="{{ suite.seconds }}" timestamp="{{ began }}" hostname="localhost">
{% for case in suite.cases %}
<testcase name="{{ case.name }}" classname="{{ case.host }}" time="{{ case.seconds }}">
{%- if case.kind == "skipped" %}<skipped/>{% elif case.kind %}<{{ case.kind }} message="{{ case.message }}" type="{{ case.kind }}">{{ case.text }}</{{ case.kind }}>{% endif -%}
</testcase>
{% endfor %}
</testsuite>
{% endfor %}
</testsuites>
