name: Wrong verdict
description: hermes passed an incorrect history or rejected a correct one.
body:
  - type: textarea
    attributes:
      label: The command, its verdict, and why that is wrong (cite the system's documentation if it matters)
    validations:
      required: true
  - type: textarea
    attributes:
      label: The output of hermes doctor and hermes --version
      render: text
    validations:
      required: true
  - type: textarea
    attributes:
      label: The exported run, or the history file
      description: >-
        Open the run in `hermes serve`, export it and attach the archive. It contains the servers' logs, so check that
        they hold nothing private.
    validations:
      required: true
