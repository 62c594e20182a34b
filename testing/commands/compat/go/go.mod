module blumfeld.test/compat

go 1.27.0
