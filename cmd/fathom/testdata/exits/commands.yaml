# For each cluster, the exit code and a pattern for the last line: of stderr if there is no answer and it has one, otherwise of stdout.
print pods:
  good: 0 ^tool
  bad: 0 ^tool
  forbidden: 1 forbidden
  failing: 1 500
print faults:
  good: 0 ^STATUS
  bad: 0 ^job failed
  forbidden: 1 forbidden
  failing: 1 500
print faults -n shop,typo:
  good: 1 namespace "typo" not found
print pods -n shop,secret:
  good: 1 forbidden in namespace secret
print logs -n shop,secret:
  good: 1 forbidden in namespace secret
print logs deploy/web:
  good: 0 ^TIME
  bad: 0 ^TIME
  forbidden: 1 Forbidden
  failing: 1 printing logs
print logs deploy/wbe:
  good: 1 could not find.*wbe
print logs deploy/wbe --follow:
  good: 1 could not find.*wbe
print deleted:
  good: 1 earlier deletions are unknown
print contexts --source settings.json:
  good: 1 print it without --source
forecast --delete -f settings.json:
  good: 0 .
  bad: 3 .
  forbidden: 1 .
  failing: 1 .
forecast --delete -f settings.json --fail-on never:
  bad: 0 .
  forbidden: 1 .
follow job/migrate:
  good: 0 complete
  bad: 3 failed
  forbidden: 1 forbidden
  failing: 1 .
doctor:
  good: 0 ^No check failed.$
  bad: 1 ^FAILED +API server .* not ready.* Failing checks. etcd
  forbidden: 0 ^No check failed.$
  failing: 1 ^FAILED +API server
doctor --check:
  good: 0 ^$
  bad: 1 ^FAILED +API server .* not ready.* Failing checks. etcd
audit:
  good: 0 ^Not read
  bad: 0 ^Not read
  forbidden: 1 incomplete.*forbidden
  failing: 1 incomplete.*500
audit --fail-on critical:
  good: 0 ^Not read
  bad: 3 ^Not read
  forbidden: 1 incomplete.*forbidden
  failing: 1 incomplete.*500
audit -n shop,secret:
  good: 1 the audit is incomplete
dump out.tar.gz:
  good: 0 ^Review before sharing
  bad: 0 ^Review before sharing
  forbidden: 1 was not written.*forbidden
  failing: 1 was not written.*500
diff now now:
  good: 0 .
  forbidden: 2 forbidden
  failing: 2 .
journal verify settings.json:
  good: 1 is not a journal
snapshot status settings.json:
  good: 3 ^verdict +BAD
