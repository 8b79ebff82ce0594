name: Bug
description: hermes crashed, hung, left something behind or did not do what the manual says.
body:
  - type: textarea
    attributes:
      label: The command, its output with --verbose, and what you expected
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
      required: false
